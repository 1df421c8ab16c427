// The tree of prefixes and keys. It is one stop of the Tab key, and the arrow keys move within it.

import { escaped } from "../client/bytes.js";
import { hasSizes } from "../client/reads.js";
import { h, update } from "../widgets/dom.js";
import { count, counted, size } from "../widgets/format.js";
import { href } from "../widgets/links.js";
import { icon } from "../widgets/parts.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {import("../widgets/links.js").Place} Place */
/**
 * @typedef {object} Row
 * @property {"prefix" | "key" | "more"} kind
 * @property {Bytes} name Of `more`: the prefix that has more entries.
 * @property {string} label
 * @property {number} depth The top row has 0.
 * @property {number} [keys]
 * @property {number} [bytes]
 */

export class Tree {
  element = h("div", {
    class: "tree",
    role: "tree",
    "aria-label": "Keys",
    tabindex: 0,
    onkeydown: (event) => this.#press(event),
  });
  #levels;
  /** @type {Row[]} */
  #rows = [];
  /** @type {Place} */
  #chosen = { kind: "prefix", name: "" };
  /** Where the keyboard is. */
  #cursor = this.#chosen;

  /** @param {import("./levels.js").Levels} levels */
  constructor(levels) {
    this.#levels = levels;
    levels.addEventListener("change", () => this.#render());
  }

  /** @param {Place} place */
  choose(place) {
    this.#chosen = place;
    this.#cursor = place;
    this.#levels.reveal(place.name);
    this.#render();
  }

  #render() {
    const { root, open } = this.#levels;
    const label = root ? `${escaped(root)}…` : "All keys";
    const bytes = open.get(root)?.usage?.get(root)?.bytes;
    this.#rows = [{ kind: "prefix", name: root, label, depth: 0, bytes }, ...this.#rowsBelow(root, 1)];
    const cursor = this.#cursorPlace;
    update(this.element, ...this.#rows.map((row, place) => this.#item(row, place, cursor)));
    this.element.setAttribute("aria-activedescendant", `row-${cursor}`);
    this.element.setAttribute("aria-busy", `${[...open.values()].some((level) => !level.entries)}`);
  }

  /** @param {Bytes} prefix @param {number} depth @returns {Row[]} */
  #rowsBelow(prefix, depth) {
    const level = this.#levels.open.get(prefix);
    const rows = (level?.entries ?? []).flatMap(({ name, keys }) => {
      const label = escaped(name.slice(prefix.lastIndexOf("/") + 1) || name);
      /** @type {Row} */
      const row = { kind: keys ? "prefix" : "key", name, label, depth };
      if (!keys) return [row];
      return [{ ...row, keys, bytes: level?.usage?.get(name)?.bytes }, ...this.#rowsBelow(name, depth + 1)];
    });
    return level?.hasMore ? [...rows, { kind: "more", name: prefix, label: "Show more", depth }] : rows;
  }

  get #cursorPlace() {
    return Math.max(
      0,
      this.#rows.findIndex((row) => isAt(row, this.#cursor)),
    );
  }

  /** @param {Row} row @param {number} place @param {number} cursor */
  #item(row, place, cursor) {
    const { kind, label, depth, keys, bytes } = row;
    const hasSize = kind === "prefix" && hasSizes();
    return h(
      "div",
      {
        id: `row-${place}`,
        class: place === cursor ? `${kind} cursor` : kind,
        role: "treeitem",
        "aria-label": keys ? `${label}, ${counted(keys, "key")}` : label,
        "aria-level": depth + 1,
        "aria-selected": `${isAt(row, this.#chosen)}`,
        "aria-expanded": kind === "prefix" && `${this.#levels.open.has(row.name)}`,
        onclick: () => this.#activate(row),
      },
      ...Array.from({ length: Math.max(0, depth - 1) }, () => h("i")),
      depth > 0 && kind !== "more" && icon(kind === "key" ? "key" : "chevron"),
      h("span", { class: "label", title: label }, label),
      kind === "prefix" && h("span", { class: "figure" }, keys !== undefined && count(keys)),
      hasSize && h("span", { class: "figure size" }, bytes !== undefined && size(bytes)),
    );
  }

  /** @param {Row} row */
  #activate(row) {
    const level = this.#levels.open.get(row.name);
    if (row.kind === "more") {
      this.#cursor = this.#rows[this.#rows.indexOf(row) - 1];
      if (level) this.#levels.extend(level);
      return;
    }
    this.#cursor = row;
    if (row.kind === "prefix" && !level) this.#levels.expand(row.name);
    else if (row.kind === "prefix" && row.depth > 0 && isAt(row, this.#chosen))
      this.#levels.collapse(row.name);
    location.hash = href(row.kind, row.name);
  }

  /**
   * The keys of the tree pattern of WAI-ARIA.
   * @param {KeyboardEvent} event
   */
  #press(event) {
    const place = this.#cursorPlace;
    const row = this.#rows[place];
    const canFold = row.kind === "prefix" && row.depth > 0;
    const isOpen = this.#levels.open.has(row.name);
    const parent = this.#rows
      .slice(0, place)
      .map(({ depth }) => depth)
      .lastIndexOf(row.depth - 1);
    /** @type {Record<string, () => void>} */
    const actions = {
      ArrowDown: () => this.#move(place + 1),
      ArrowUp: () => this.#move(place - 1),
      Home: () => this.#move(0),
      End: () => this.#move(this.#rows.length - 1),
      ArrowRight: () => (canFold && !isOpen ? this.#levels.expand(row.name) : this.#move(place + 1)),
      ArrowLeft: () => (canFold && isOpen ? this.#levels.collapse(row.name) : this.#move(parent)),
      Enter: () => this.#activate(row),
      " ": () => this.#activate(row),
    };
    if (event.altKey || event.ctrlKey || event.metaKey || !Object.hasOwn(actions, event.key)) return;
    event.preventDefault();
    actions[event.key]();
  }

  /** @param {number} place */
  #move(place) {
    this.#cursor = this.#rows[place] ?? this.#cursor;
    this.#render();
    this.element.querySelector(".cursor")?.scrollIntoView({ block: "nearest" });
  }
}

/** @param {Row} row @param {Place} place */
function isAt(row, place) {
  return row.kind === place.kind && row.name === place.name;
}

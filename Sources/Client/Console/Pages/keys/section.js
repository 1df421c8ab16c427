// The section Keys: the tree at the left, and what is chosen in it at the right.

import { unescaped } from "../client/bytes.js";
import { h } from "../widgets/dom.js";
import { href } from "../widgets/links.js";
import { showKey } from "./key.js";
import { Levels } from "./levels.js";
import { showPrefix } from "./prefix.js";
import { matchesPanel } from "./search.js";
import { Tree } from "./tree.js";

/** @type {import("../main.js").Show} */
export function showKeys(parent, signal) {
  const levels = new Levels(signal);
  const tree = new Tree(levels);
  const detail = h("div", { class: "detail" });
  const side = h(
    "div",
    { class: "card side" },
    searchForm(levels),
    levels.trouble.element,
    tree.element,
    matchesPanel(levels),
  );
  parent.append(h("div", { class: "browser" }, side, detail));
  let life = new AbortController();
  let shown = "";
  signal.addEventListener("abort", () => life.abort());
  return (place) => {
    if (shown === JSON.stringify(place)) return;
    shown = JSON.stringify(place);
    life.abort();
    life = new AbortController();
    tree.choose(place);
    detail.replaceChildren();
    const show = place.kind === "key" && place.name ? showKey : showPrefix;
    show(detail, place.name, life.signal);
  };
}

/**
 * Typing narrows the tree. Enter opens the key of that name, also one that was deleted.
 * @param {Levels} levels
 */
function searchForm(levels) {
  /** @type {HTMLInputElement} */
  const input = h("input", {
    type: "search",
    placeholder: "Search by a prefix or a part of a key…",
    "aria-label": "Key or prefix",
    spellcheck: "false",
    autocomplete: "off",
    oninput: () => levels.narrow(unescaped(input.value)),
  });
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    const name = unescaped(input.value);
    location.hash = href(name === "" || name.endsWith("/") ? "prefix" : "key", name);
  }
  return h("form", { role: "search", onsubmit }, input);
}

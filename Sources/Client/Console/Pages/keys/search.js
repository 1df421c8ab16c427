// The keys that contain a text. The store has no index for that, so the page reads the names in their order.

import { escaped } from "../client/bytes.js";
import { explain } from "../client/gateway.js";
import { sleep } from "../client/pacing.js";
import { prefixRange } from "../client/ranges.js";
import { scan } from "../client/reads.js";
import { h, update } from "../widgets/dom.js";
import { count, counted } from "../widgets/format.js";
import { href } from "../widgets/links.js";
import { button, muted } from "../widgets/parts.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */

/** A search stops after either of them, until the user asks for more. */
const step = { keys: 100_000, matches: 100 };
const requestKeys = 2000;
const typingMs = 250;

/**
 * Searches by itself if no key begins with what was typed, and otherwise offers to.
 * @param {import("./levels.js").Levels} levels
 */
export function matchesPanel(levels) {
  const panel = h("section", { class: "matches", "aria-label": "Matches" });
  /** @type {Search | undefined} */
  let search;
  levels.addEventListener("change", () => {
    const { root, open } = levels;
    if (root !== search?.part) {
      search = root ? new Search(root) : undefined;
      panel.replaceChildren(...(search ? [search.element] : []));
    }
    if (open.get(root)?.entries?.length === 0) search?.begin();
  });
  return panel;
}

/** It ends when its element leaves the page. */
class Search {
  element = h(
    "div",
    {},
    button("Find it anywhere in a name", () => this.begin(), "quiet"),
  );
  #batches = scan(prefixRange(""), { keys_only: true, limit: requestKeys, revision: 0 });
  /** @type {Bytes[]} */
  #matches = [];
  #shownMax = 0;
  #searched = 0;
  #isDone = false;

  /** @param {Bytes} part */
  constructor(part) {
    this.part = part;
  }

  begin() {
    if (!this.#shownMax) this.#continue();
  }

  async #continue() {
    const [part, end] = [folded(this.part), this.#searched + step.keys];
    this.#shownMax += step.matches;
    this.#render(muted("Searching…"));
    await sleep(typingMs);
    try {
      while (this.element.isConnected && !this.#isDone && this.#searched < end && !this.#hasUnshown) {
        const { value, done = false } = await this.#batches.next();
        const keys = (value || []).map(({ key }) => key);
        this.#matches.push(...keys.filter((key) => folded(key).includes(part)));
        this.#searched += keys.length;
        this.#isDone = done;
        this.#render(muted("Searching…"));
      }
      this.#render(!this.#isDone && button("Search further", () => this.#continue(), "quiet"));
    } catch (error) {
      this.#render(h("p", { class: "notice problem" }, explain(error)));
    }
  }

  get #hasUnshown() {
    return this.#matches.length > this.#shownMax;
  }

  /** @param {import("../widgets/dom.js").Child} last */
  #render(last) {
    const items = this.#matches.slice(0, this.#shownMax).map((key) => {
      const start = folded(key).indexOf(folded(this.part));
      const end = start + this.part.length;
      const [before, found, after] = [key.slice(0, start), key.slice(start, end), key.slice(end)].map(
        escaped,
      );
      return h("a", { href: href("key", key) }, before, h("mark", {}, found), after);
    });
    const among = `${this.#isDone ? "" : "the first "}${counted(this.#searched, "key")}`;
    update(this.element, muted(`Found in ${count(this.#matches.length)} of ${among}`), ...items, last);
  }
}

/**
 * With the letters of ASCII in lower case.
 * @param {Bytes} bytes
 */
function folded(bytes) {
  return bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

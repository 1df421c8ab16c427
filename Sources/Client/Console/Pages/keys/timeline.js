// The history of a key: its states, and what the chosen one has changed.

import { keyRange } from "../client/ranges.js";
import { followTimes } from "../client/times.js";
import { mayChange } from "../client/writes.js";
import { difference } from "../widgets/difference.js";
import { h, update } from "../widgets/dom.js";
import { count, size } from "../widgets/format.js";
import { badge, blank, button, moment, muted } from "../widgets/parts.js";
import { askToRestore } from "./confirmations.js";

/** @typedef {import("../client/history.js").History} History */

const pageStates = 10;

export class Timeline {
  element = h("div");
  /** How many states are wanted. */
  limit = pageStates;
  #key;
  #reload;
  /**
   * The revision whose change is unfolded; without one the newest.
   * @type {number | undefined}
   */
  #chosen;
  /** @type {History} */
  #history = { states: [], end: "beginning" };
  #timeOf;

  /**
   * @param {import("../client/bytes.js").Bytes} key
   * @param {AbortSignal} signal
   * @param {() => void} reload
   */
  constructor(key, signal, reload) {
    this.#key = key;
    this.#reload = reload;
    const revisions = () => this.#history.states.map(({ revision }) => revision);
    this.#timeOf = followTimes(signal, revisions, () => this.show(this.#history));
  }

  /** @param {History} history */
  show(history) {
    this.#history = history;
    const { states, end } = history;
    const items = states.slice(0, this.limit).map((_, place) => this.#item(history, place));
    const more = () => {
      this.limit += pageStates;
      this.#reload();
    };
    update(
      this.element,
      items.length
        ? h("ol", { class: "timeline" }, ...items)
        : blank("The store keeps no history of this key."),
      end === "more" && h("footer", {}, button("Show earlier", more, "quiet")),
      end === "compacted" && h("footer", {}, muted("Earlier revisions have been compacted.")),
    );
  }

  /** @param {History} history @param {number} place */
  #item(history, place) {
    const { present, states } = history;
    const { revision, pair } = states[place];
    const isOpen = revision === (this.#chosen ?? states[0].revision);
    const onclick = () => {
      this.#chosen = isOpen ? 0 : revision;
      this.show(history);
    };
    const summary = h(
      "button",
      { type: "button", class: "summary", "aria-expanded": `${isOpen}`, onclick },
      h("b", {}, `Revision ${count(revision)}`),
      changeBadge(pair),
      pair && muted(`version ${count(pair.version)}, ${size(pair.value.length)}`),
      moment(this.#timeOf(revision)),
    );
    const mayRestore = pair && revision !== present?.revision && mayChange(keyRange(this.#key));
    const restore = mayRestore && button("Restore", () => askToRestore(pair, present), "quiet");
    const change = isOpen && difference(states.at(place + 1)?.pair, pair);
    return h("li", {}, h("div", {}, summary, restore), change);
  }
}

/** @param {{version: number} | undefined} pair A deletion has none, or the version 0. */
export function changeBadge(pair) {
  if (!pair?.version) return badge("deleted", "problem");
  return pair.version === 1 ? badge("created", "good") : badge("changed");
}

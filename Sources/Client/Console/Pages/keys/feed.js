// The changes below a prefix as they happen, after those of the last revisions.

import { escaped } from "../client/bytes.js";
import { explain } from "../client/gateway.js";
import { describe } from "../client/kubernetes.js";
import { repeat } from "../client/pacing.js";
import { prefixRange } from "../client/ranges.js";
import { readable } from "../client/reads.js";
import { followTimes } from "../client/times.js";
import { Flood, watch } from "../client/watch.js";
import { h, update } from "../widgets/dom.js";
import { count } from "../widgets/format.js";
import { link } from "../widgets/links.js";
import { badge, blank, button, card, moment, muted, table } from "../widgets/parts.js";
import { changeBadge } from "./timeline.js";

const replayedRevisions = 1000;
const rowsMax = 50;
const previewBytes = 80;
/** A watch that has not begun by then is told as missing. */
const patienceMs = 5000;

/** @typedef {import("../client/watch.js").Change} Change */

export class Feed {
  #control = h("div", { class: "actions" });
  #content = h("div", { class: "feed" });
  element = card("Changes", this.#control, this.#content);
  /**
   * The newest first.
   * @type {Change[]}
   */
  #changes = [];
  #from = 0;
  /**
   * It is live only from the member's first answer on.
   * @type {{name: "Live" | "Connecting" | "Paused", since?: number, failure?: unknown}}
   */
  #state = { name: "Paused" };
  #following = new AbortController();
  #prefix;
  #undo;
  #redraw;
  #timeOf;

  /**
   * @param {import("../client/bytes.js").Bytes} prefix
   * @param {AbortSignal} signal
   * @param {((revision: number) => unknown) | undefined} undo Undefined if the user may not.
   */
  constructor(prefix, signal, undo) {
    this.#prefix = prefix;
    this.#undo = undo;
    this.#redraw = repeat(signal, async () => this.#draw(), { everyMs: patienceMs / 2 });
    this.#timeOf = followTimes(signal, () => this.#changes.map(({ revision }) => revision), this.#redraw);
    signal.addEventListener("abort", () => this.#following.abort());
    this.#follow(replayedRevisions);
  }

  /** A revision, or undefined if no change is known. */
  get beforeLastChange() {
    return this.#changes.length ? this.#changes[0].revision - 1 : undefined;
  }

  /** @param {number} replayed */
  #follow(replayed) {
    this.#following.abort();
    this.#following = new AbortController();
    const ranges = readable(prefixRange(this.#prefix));
    if (!ranges.length) return this.#pause("you may read no key here");
    this.#connecting();
    watch(this.#following.signal, {
      begin: (now) => {
        const from = Math.max(1, now + 1 - replayed);
        this.#from = from;
        this.#changes = this.#changes.filter(({ revision }) => revision < from);
        this.#connecting();
        return ranges.map((range) => ({ range, from }));
      },
      changed: (fresh) => {
        const all = [...fresh.reverse(), ...this.#changes];
        this.#changes = all.sort((a, b) => b.revision - a.revision).slice(0, rowsMax);
        this.#state = { name: "Live" };
        this.#redraw();
      },
      lost: () => this.#connecting(),
    }).catch((error) => {
      if (!(error instanceof Flood && replayed)) return this.#pause(error);
      this.#changes = [];
      this.#follow(0);
    });
  }

  #connecting() {
    this.#state = { name: "Connecting", since: performance.now() };
    this.#redraw();
  }

  /** @param {unknown} [failure] */
  #pause(failure) {
    this.#following.abort();
    this.#state = { name: "Paused", failure };
    this.#redraw();
  }

  #draw() {
    const { name, since = Infinity, failure } = this.#state;
    const toggle =
      name === "Paused"
        ? button("Resume", () => this.#follow(failure ? 0 : replayedRevisions), "quiet")
        : button("Pause", () => this.#pause(), "quiet");
    update(this.#control, badge(name, name === "Live" ? "good" : "plain"), toggle);
    const late =
      performance.now() - since > patienceMs && "the watch gets no answer. A proxy may be buffering it";
    const rows = this.#changes.map((change) => this.#row(change));
    update(
      this.#content,
      h(
        "p",
        { class: "notice warning", role: "status" },
        Boolean(failure || late) && explain(failure || late),
      ),
      rows.length
        ? table(["Revision", "Change", "Key", "Value", ">"], rows)
        : name === "Live" && blank(`The store keeps no change here from revision ${count(this.#from)} on.`),
    );
  }

  /** @param {Change} change */
  #row(change) {
    const { revision, key, value } = change;
    const preview = escaped(value.slice(0, previewBytes).replace(/[\t\n\r ]+/g, " "));
    return [
      h("span", { class: "gauge" }, count(revision), moment(this.#timeOf(revision))),
      changeBadge(change),
      link("key", key),
      muted(describe(value) ?? h("code", {}, preview)),
      this.#undo && button("Undo from here", () => this.#undo?.(revision - 1), "quiet"),
    ];
  }
}

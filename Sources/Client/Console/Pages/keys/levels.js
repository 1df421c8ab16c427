// The levels of the tree that are open, kept as the store has them.

import { member } from "../client/member.js";
import { repeat } from "../client/pacing.js";
import { levelBelow, listLevel, measure } from "../client/reads.js";
import { writes } from "../client/writes.js";
import { trouble } from "../widgets/parts.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/**
 * @typedef {object} Level
 * @property {number} limit How many entries are wanted.
 * @property {import("../client/reads.js").Entry[]} [entries]
 * @property {boolean} [hasMore]
 * @property {Map<Bytes, import("../client/reads.js").Usage>} [usage]
 * @property {number} [listedAt] The revision of the store before it was listed; undefined if it is due.
 * @property {number} [measuredAt] The same for `usage`.
 */

const pageEntries = 100;

/** Sends `change` when there is something new to show. */
export class Levels extends EventTarget {
  /**
   * All keys of the tree begin with it.
   * @type {Bytes}
   */
  root = "";
  /**
   * By prefix.
   * @type {Map<Bytes, Level>}
   */
  open = new Map([["", { limit: pageEntries }]]);
  trouble = trouble();
  #list;
  #measure;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    super();
    this.#list = repeat(signal, () => this.#listAll(), { everyMs: 2000, report: this.trouble.report });
    this.#measure = repeat(signal, () => this.#measureAll(), { everyMs: 30_000 });
    writes.addEventListener("write", () => this.#outdate(), { signal });
  }

  /** @param {Bytes} root */
  narrow(root) {
    this.root = root;
    this.open = new Map([[root, { limit: pageEntries }]]);
    this.#load();
  }

  /** @param {Bytes} prefix */
  expand(prefix) {
    if (this.open.has(prefix)) return;
    this.open.set(prefix, { limit: pageEntries });
    this.#load();
  }

  /** @param {Bytes} prefix */
  collapse(prefix) {
    for (const each of this.open.keys()) if (each.startsWith(prefix)) this.open.delete(each);
    this.#changed();
  }

  /**
   * Opens the levels above a key or a prefix.
   * @param {Bytes} name
   */
  reveal(name) {
    if (!name.startsWith(this.root)) return;
    for (let at = levelBelow(this.root, name); at && at !== name; at = levelBelow(at, name)) this.expand(at);
  }

  /** @param {Level} level */
  extend(level) {
    Object.assign(level, { limit: level.limit + pageEntries, listedAt: undefined });
    this.#load();
  }

  #outdate() {
    for (const level of this.open.values())
      Object.assign(level, { listedAt: undefined, measuredAt: undefined });
    this.#load();
  }

  #load() {
    this.#list();
    this.#changed();
  }

  #changed() {
    this.dispatchEvent(new Event("change"));
  }

  /**
   * The levels that are due, or if there are none, those that the store has changed under. So opening a level
   * does not wait for all others.
   * @param {"listedAt" | "measuredAt"} stamp
   */
  #stale(stamp) {
    const due = [...this.open].filter(([, level]) => level[stamp] === undefined);
    return due.length ? due : [...this.open].filter(([, level]) => level[stamp] !== member.revision);
  }

  async #listAll() {
    for (const [prefix, level] of this.#stale("listedAt")) {
      level.listedAt = member.revision;
      const listing = await listLevel(prefix, level.limit, (entries) => this.#grow(level, entries)).catch(
        (error) => {
          level.listedAt = undefined;
          throw error;
        },
      );
      Object.assign(level, listing);
      if (level.measuredAt === undefined) this.#measure();
      this.#changed();
    }
  }

  /** @param {Level} level @param {import("../client/reads.js").Entry[]} entries */
  #grow(level, entries) {
    if (entries.length <= (level.entries?.length ?? 0)) return;
    level.entries = entries;
    this.#changed();
  }

  async #measureAll() {
    for (const [prefix, level] of this.#stale("measuredAt")) {
      level.measuredAt = member.revision;
      if (level.entries?.some((entry) => entry.keys)) level.usage = await measure(prefix);
      else if (!level.entries) level.measuredAt = undefined;
      this.#changed();
    }
  }
}

// The earlier states of a key.

import { Refusal } from "./gateway.js";
import { read } from "./reads.js";

/** @typedef {import("./reads.js").Pair} Pair */
/** @typedef {{revision: number, pair?: Pair}} State Without a pair it is a deletion. */
/** @typedef {{present?: Pair, states: State[], end: "more" | "compacted" | "beginning"}} History */

/**
 * The last states, the newest first. Each is read at the revision before the next. No read tells when a
 * missing key was deleted, so the caller has to know that from a watch.
 * @param {import("./bytes.js").Bytes} key
 * @param {number[]} deletions Their revisions, in any order.
 * @param {number} limit
 * @returns {Promise<History>}
 */
export async function readHistory(key, deletions, limit) {
  const now = await read({ key: btoa(key) });
  const present = now.pairs.at(0);
  /** @type {State[]} */
  const states = [];
  let [pair, at] = [present, now.revision];
  for (;;) {
    const revision =
      pair?.revision ?? deletions.reduce((last, each) => (each <= at && each > last ? each : last), 0);
    if (!revision) return { present, states, end: "beginning" };
    states.push({ revision, pair });
    if (states.length > limit) return { present, states, end: "more" };
    at = revision - 1;
    try {
      pair = (await read({ key: btoa(key), revision: at })).pairs.at(0);
    } catch (error) {
      if (error instanceof Refusal && error.isCompacted) return { present, states, end: "compacted" };
      throw error;
    }
  }
}

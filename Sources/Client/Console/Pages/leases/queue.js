// Locks and elections. Both are a queue of keys named PREFIX/LEASE in the order of their creation: the first
// holds, the others wait. The keys of an election have values.

import { escaped } from "../client/bytes.js";
import { readHolders } from "../client/holders.js";
import { hexID } from "../client/member.js";
import { covers, prefixRange, toWire } from "../client/ranges.js";
import { read } from "../client/reads.js";
import { session } from "../client/session.js";
import { h } from "../widgets/dom.js";
import { count } from "../widgets/format.js";
import { leaseLink } from "../widgets/links.js";
import { badge, muted, table } from "../widgets/parts.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {Record<string, string | undefined>} Holders */
/**
 * @typedef {{kind: "Lock" | "Election", prefix: Bytes, pairs: Pair[],
 *   length: number, holders: Holders}} Queue
 */
/** @typedef {import("../client/reads.js").Pair} Pair */

const rowsMax = 20;

/**
 * The prefix of the queue in which a key stands, or undefined.
 * @param {{key: Bytes, lease: string}} pair
 */
export function queuePrefix({ key, lease }) {
  return lease && key.endsWith(`/${hexID(lease)}`) ? key.slice(0, key.lastIndexOf("/") + 1) : undefined;
}

/**
 * Undefined if the prefix is no queue that the user may read.
 * @param {Bytes} prefix
 * @param {Holders} [known] Spares the question for the holders.
 * @returns {Promise<Queue | undefined>}
 */
export async function readQueue(prefix, known) {
  const range = prefixRange(prefix);
  if (!prefix.endsWith("/") || !covers(session.login.rights.readable, range)) return undefined;
  // Sorting reads the whole range, so one key has to show first that it is worth it.
  const [first] = (await read({ ...toWire(range), keys_only: true, limit: 1 })).pairs;
  if (!first || queuePrefix(first) !== prefix) return undefined;
  const order = { sort_target: "CREATE", sort_order: "ASCEND" };
  const { pairs, count: length } = await read({ ...toWire(range), ...order, limit: rowsMax });
  const holders = known ?? (await readHolders(pairs.map(({ lease }) => lease)));
  return { kind: pairs.some(({ value }) => value) ? "Election" : "Lock", prefix, pairs, length, holders };
}

/** @param {Queue} queue */
export function queueTable({ kind, pairs, length, holders }) {
  const rows = pairs.map(({ lease, value, created }, place) => [
    place ? badge("Waits") : badge(kind === "Lock" ? "Holds" : "Leads", "good"),
    h("span", {}, lease && leaseLink(lease), holders[lease] && h("div", {}, muted(holders[lease]))),
    h("code", {}, escaped(value.slice(0, 80))),
    count(created),
  ]);
  return h(
    "div",
    { class: "queue" },
    table(["State", "Lease", kind === "Lock" ? "" : "Candidate", ">Since revision"], rows),
    length > pairs.length && h("footer", {}, muted(`${count(length - pairs.length)} more wait.`)),
  );
}

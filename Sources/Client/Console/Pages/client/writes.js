// Changes of keys. Each is a Txn that does nothing if the keys are no longer as the user has seen them.

import { about } from "./about.js";
import { call, Refusal, Silence } from "./gateway.js";
import { covers, prefixRange, toWire } from "./ranges.js";
import { toPair } from "./reads.js";
import { session } from "./session.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** @typedef {import("./reads.js").Pair} Pair */

/** Sends `write` after each change that this page has made. */
export const writes = new EventTarget();

/** Somebody else has changed the key. */
export class Conflict extends Error {
  /** @param {Pair | undefined} present What the key is now; undefined if it was deleted. */
  constructor(present) {
    const change = present ? `changed this key at revision ${present.revision}` : "deleted this key";
    super(`someone else has ${change}, so nothing was written`);
    this.present = present;
  }
}

/**
 * A change compares the keys first, so it needs both rights.
 * @param {import("./ranges.js").Range} range
 */
export function mayChange(range) {
  const { readable, writable } = session.login.rights;
  return !about.isReadOnly && covers(readable, range) && covers(writable, range);
}

/** Whether the user may change any key at all. */
export function mayWrite() {
  return !about.isReadOnly && session.login.rights.writable.length > 0;
}

export function mayAdminister() {
  return !about.isReadOnly && session.login.rights.isRoot;
}

/**
 * A key that exists keeps its lease.
 * @param {Bytes} key
 * @param {Bytes} value
 * @param {Pair} [seen]
 */
export function put(key, value, seen) {
  const request_put = { key: btoa(key), value: btoa(value), ignore_lease: Boolean(seen?.lease) };
  return changeKey(key, seen, { request_put });
}

/** @param {Bytes} key @param {Pair | undefined} seen */
function unchanged(key, seen) {
  return { key: btoa(key), target: "MOD", result: "EQUAL", mod_revision: seen?.revision ?? 0 };
}

/** @param {Pair} seen */
export function remove(seen) {
  return changeKey(seen.key, seen, { request_delete_range: { key: btoa(seen.key) } });
}

/**
 * Deletes the keys of a prefix, if none was written after the revision.
 * @param {Bytes} prefix
 * @param {number} revision
 */
export async function removePrefix(prefix, revision) {
  const range = toWire(prefixRange(prefix));
  const { succeeded } = await transact({
    compare: [{ ...range, target: "MOD", result: "LESS", mod_revision: revision + 1 }],
    success: [{ request_delete_range: range }],
  });
  if (!succeeded)
    throw new Error("someone else has written below this prefix meanwhile, so nothing was deleted");
}

/** @param {Bytes} key @param {Pair | undefined} seen @param {object} operation */
async function changeKey(key, seen, operation) {
  const { succeeded, responses } = await transact({
    compare: [unchanged(key, seen)],
    success: [operation],
    failure: [{ request_range: { key: btoa(key) } }],
  });
  if (!succeeded) throw new Conflict(responses[0].response_range.kvs?.map(toPair)[0]);
}

/** @param {object} request */
function transact(request) {
  return changing(call("kv/txn", request));
}

/**
 * Waits for the answer to a change, and tells the other parts of the page.
 * @param {Promise<any>} answer
 */
export async function changing(answer) {
  try {
    return await answer;
  } catch (error) {
    const isOpen = error instanceof Silence || (error instanceof Refusal && error.status >= 500);
    throw isOpen ? new Error(`${error.message}; the change may or may not have been made`) : error;
  } finally {
    writes.dispatchEvent(new Event("write"));
  }
}

// Changes of keys. Each is a Txn that does nothing if the keys are no longer as the user has seen them.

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
  return covers(readable, range) && covers(writable, range);
}

/**
 * A key that exists keeps its lease.
 * @param {Bytes} key
 * @param {Bytes} value
 * @param {Pair} [seen]
 */
export function put(key, value, seen) {
  const request = { key: btoa(key), value: btoa(value), ignore_lease: Boolean(seen?.lease) };
  return changeKey(key, seen, { request_put: request });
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
    compare: [{ key: btoa(key), target: "MOD", result: "EQUAL", mod_revision: seen?.revision ?? 0 }],
    success: [operation],
    failure: [{ request_range: { key: btoa(key) } }],
  });
  if (!succeeded) throw new Conflict(responses[0].response_range.kvs?.map(toPair)[0]);
}

/** @param {object} request */
async function transact(request) {
  try {
    return await call("kv/txn", request);
  } catch (error) {
    const isOpen = error instanceof Silence || (error instanceof Refusal && error.status >= 500);
    throw isOpen ? new Error(`${error.message}; the change may or may not have been made`) : error;
  } finally {
    writes.dispatchEvent(new Event("write"));
  }
}

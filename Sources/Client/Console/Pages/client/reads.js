// Reads of keys. They are serializable, so they also work while the cluster has no leader.

import { call } from "./gateway.js";
import { prefixRange, toWire, within } from "./ranges.js";
import { session } from "./session.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** @typedef {import("./ranges.js").Range} Range */
/**
 * @typedef {object} Pair
 * @property {Bytes} key
 * @property {Bytes} value
 * @property {number} revision That of its last change.
 * @property {number} created
 * @property {number} version
 * @property {string} lease In decimal digits; empty if it has none.
 * @property {import("./kubernetes.js").KubernetesObject} [object] The value, if it was decoded.
 * @property {boolean} [isHidden] The value is a Secret, and the user has not asked for its data.
 */
/** @typedef {{name: Bytes, keys?: number}} Entry A key, or with `keys` a prefix. */
/** @typedef {{bytes: number, writes: number, history: number}} Usage */

/** The keys that one request of a listing asks for. */
const batchKeys = 101;

/** @param {any} kv @returns {Pair} */
export function toPair(kv) {
  return {
    key: atob(kv.key),
    value: atob(kv.value ?? ""),
    revision: Number(kv.mod_revision),
    created: Number(kv.create_revision ?? 0),
    version: Number(kv.version ?? 0),
    lease: kv.lease ?? "",
  };
}

/**
 * @param {object} request
 * @returns {Promise<{pairs: Pair[], count: number, more: boolean, revision: number}>}
 */
export async function read(request) {
  const {
    header,
    kvs = [],
    count = 0,
    more = false,
  } = await call("kv/range", { ...request, serializable: true });
  return { pairs: kvs.map(toPair), count: Number(count), more, revision: Number(header.revision) };
}

/** @param {Range} bounds */
export function readable(bounds) {
  return within(session.login.rights.readable, bounds);
}

/**
 * How many keys with this prefix the user may read.
 * @param {Bytes} prefix
 */
export async function countKeys(prefix) {
  const counting = readable(prefixRange(prefix)).map((range) => read({ ...toWire(range), count_only: true }));
  return (await Promise.all(counting)).reduce((sum, { count }) => sum + count, 0);
}

/**
 * All pairs within the bounds that the user may read, in batches. Unless the request names a revision, they
 * are read at that of the first batch.
 * @param {Range} bounds
 * @param {{limit: number, keys_only?: boolean, revision?: number}} request
 */
export async function* scan(bounds, request) {
  let { revision } = request;
  for (const rest of readable(bounds)) {
    for (let hasMore = true; hasMore; ) {
      const answer = await read({ ...toWire(rest), ...request, revision });
      revision ??= answer.revision;
      yield answer.pairs;
      hasMore = answer.more;
      rest.start = `${answer.pairs.at(-1)?.key}\0`;
    }
  }
}

/**
 * The first keys within the bounds that the user may read.
 * @param {Range} bounds
 */
async function firstKeys(bounds) {
  /** @type {Bytes[]} */
  const keys = [];
  for (const range of readable(bounds)) {
    const { pairs } = await read({ ...toWire(range), keys_only: true, limit: batchKeys - keys.length });
    keys.push(...pairs.map((pair) => pair.key));
    if (keys.length === batchKeys) break;
  }
  return keys;
}

/**
 * The prefix one level below `prefix` that a key has, or undefined. As in `etcdctl top`, a level ends with a
 * slash and has at least one byte before it.
 * @param {Bytes} prefix
 * @param {Bytes} key
 */
export function levelBelow(prefix, key) {
  const slash = key.indexOf("/", prefix.length + 1);
  return slash < 0 ? undefined : key.slice(0, slash + 1);
}

/**
 * The first entries of the level below a prefix. A prefix that goes on behind a batch is counted by the
 * member and skipped, so the cost depends on `limit` and not on the number of keys.
 * @param {Bytes} prefix
 * @param {number} limit
 * @param {(entries: Entry[]) => void} progress Gets the entries that are complete so far.
 */
export async function listLevel(prefix, limit, progress) {
  /** @type {Entry[]} */
  const entries = [];
  const rest = prefixRange(prefix);
  /** @type {Promise<unknown> | undefined} */
  let counting;
  while (entries.length <= limit) {
    const [keys] = await Promise.all([firstKeys(rest), counting]);
    if (entries.length) progress([...entries]);
    for (const key of keys) {
      const [name, last] = [levelBelow(prefix, key), entries.at(-1)];
      if (name === undefined) entries.push({ name: key });
      else if (last?.keys && last.name === name) last.keys += 1;
      else entries.push({ name, keys: 1 });
    }
    const last = entries.at(-1);
    if (!last || keys.length < batchKeys) break;
    rest.start = last.keys ? prefixRange(last.name).end : `${last.name}\0`;
    if (last.keys) counting = countKeys(last.name).then((count) => Object.assign(last, { keys: count }));
  }
  await counting;
  return { entries: entries.slice(0, limit), hasMore: entries.length > limit };
}

let serverMeasures = true;

/** Whether prefixes get a size. etcd cannot tell it. */
export function hasSizes() {
  return serverMeasures;
}

/**
 * What a prefix and the largest ones of the level below it take. The member walks all their keys for that,
 * as far as the user may read them.
 * @param {Bytes} prefix
 * @returns {Promise<Map<Bytes, Usage>>}
 */
export async function measure(prefix) {
  if (!hasSizes()) return new Map();
  /** @type {{prefixes: any[]}} */
  const { prefixes } = await call("usage/prefixes", { prefix: btoa(prefix), depth: 1 }).catch((error) => {
    if (!error.isUnknownCall) throw error;
    serverMeasures = false;
    return { prefixes: [] };
  });
  return new Map(
    prefixes.map(({ prefix = "", bytes = 0, writes = 0, history_bytes = 0 }) => [
      atob(prefix),
      { bytes: Number(bytes), writes: Number(writes), history: Number(history_bytes) },
    ]),
  );
}

// The keys of a prefix as a file. It has the form of `etcdctl get --prefix --write-out=json`, and the prefix.

import { escaped } from "./bytes.js";
import { call } from "./gateway.js";
import { prefixRange } from "./ranges.js";
import { scan, toPair } from "./reads.js";
import { putAll } from "./writes.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** @typedef {{key: Bytes, value: Bytes, seen?: import("./reads.js").Pair}} Write */

/** The page holds the whole file. */
const fileBytesMax = 100_000_000;
const tooLarge = "a file of keys has at most 100 MB. Use a backup, or etcdctl make-mirror";
/** With the defaults a Txn has at most 128 operations, and nginx takes 1 MB of JSON. */
const batchMax = { keys: 100, bytes: 500_000 };

/**
 * The keys that the user may read, all as they were at one revision.
 * @param {Bytes} prefix
 */
export async function exportKeys(prefix) {
  const lines = [];
  let size = 0;
  for await (const pairs of scan(prefixRange(prefix), { limit: batchMax.keys })) {
    for (const { key, value, lease } of pairs) {
      const line = JSON.stringify({ key: btoa(key), value: btoa(value), lease: lease || undefined });
      lines.push(line);
      size += line.length;
    }
    if (size > fileBytesMax) throw new Error(tooLarge);
  }
  const file = new Blob([`{"prefix":"${btoa(prefix)}","kvs":[\n`, lines.join(",\n"), "\n]}\n"]);
  if (file.size > fileBytesMax) throw new Error(tooLarge);
  return { file, keys: lines.length };
}

/**
 * Compares a file with the store. Keys from another prefix are moved below this one. Those that had a lease
 * are left out, because they would never expire.
 * @param {Blob} file
 * @param {Bytes} prefix
 */
export async function planImport(file, prefix) {
  if (file.size > fileBytesMax) throw new Error(tooLarge);
  const { pairs, origin, hasValues } = parsed(await file.text());
  const from = [prefix, origin].find(
    (each) => each !== undefined && pairs.every(({ key }) => key.startsWith(each)),
  );
  if (from === undefined) throw new Error("this file has keys outside this prefix. Import it at All keys");
  // etcdctl leaves out an empty value, so only a file that has none at all can be told to lack them.
  if (pairs.length > 0 && !hasValues)
    throw new Error('this file has no values, as with --keys-only. For empty values, write "value": ""');
  const moved = pairs.map((pair) => ({ ...pair, key: prefix + pair.key.slice(from.length) }));
  if (new Set(moved.map(({ key }) => key)).size < moved.length) throw new Error("this file has a key twice");
  const leased = moved.filter(({ lease }) => lease);
  /** @type {Write[]} */
  const writes = [];
  for (const batch of batches(moved.filter(({ lease }) => !lease))) {
    const success = batch.map(({ key }) => ({ request_range: { key: btoa(key) } }));
    const { responses } = await call("kv/txn", { success });
    for (const [place, { key, value }] of batch.entries()) {
      const seen = responses[place].response_range.kvs?.map(toPair)[0];
      if (seen?.value !== value) writes.push({ key, value, seen });
    }
  }
  return { writes, leased, same: pairs.length - leased.length - writes.length };
}

/**
 * Yields the number of keys written so far after each Txn.
 * @param {Write[]} writes
 */
export async function* importKeys(writes) {
  let written = 0;
  for (const batch of batches(writes)) {
    await putAll(batch);
    written += batch.length;
    yield written;
  }
}

/** @param {string} text */
function parsed(text) {
  const foreign = new Error("this is no file of Export, or of etcdctl get --write-out=json");
  /** @type {{kvs?: any[], prefix?: string}} */
  let file;
  try {
    file = JSON.parse(text);
  } catch {
    throw foreign;
  }
  const kvs = file?.kvs;
  if (!Array.isArray(kvs) || !isBase64(file.prefix ?? "")) throw foreign;
  for (const kv of kvs) {
    if (!isBase64(kv?.key) || !kv.key) throw new Error(`the key ${JSON.stringify(kv?.key)} is not in base64`);
    if (kv.value !== undefined && !isBase64(kv.value))
      throw new Error(`the value of ${escaped(atob(kv.key))} is not in base64`);
  }
  const hasValues = kvs.some(({ value }) => value !== undefined);
  return { pairs: kvs.map(toPair), origin: file.prefix && atob(file.prefix), hasValues };
}

/**
 * `atob` alone also takes numbers, blanks and words that lack their padding.
 * @param {unknown} text
 */
function isBase64(text) {
  return typeof text === "string" && text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);
}

/** @param {Write[]} writes */
function* batches(writes) {
  let [first, size] = [0, 0];
  for (const [place, { key, value }] of writes.entries()) {
    const own = 2 * key.length + value.length;
    if (place > first && (place - first === batchMax.keys || size + own > batchMax.bytes)) {
      yield writes.slice(first, place);
      [first, size] = [place, 0];
    }
    size += own;
  }
  if (writes.length) yield writes.slice(first);
}

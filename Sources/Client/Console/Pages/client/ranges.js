// Ranges of keys, and the arithmetic that cuts them to what a user may read.

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** @typedef {{start: Bytes, end: Bytes}} Range The end is not part of it. */

/** Sorts behind every key, because it is no byte. */
const endless = "\u0100";

/** @param {Bytes} prefix @returns {Range} */
export function prefixRange(prefix) {
  let length = prefix.length;
  while (prefix[length - 1] === "\xff") length -= 1;
  const end = prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
  return { start: prefix || "\0", end: length ? end : endless };
}

/** @param {Bytes} key @returns {Range} */
export function keyRange(key) {
  return { start: key, end: `${key}\0` };
}

/** @param {{key?: string, range_end?: string}} fields @returns {Range} */
export function fromWire({ key = "", range_end = "" }) {
  const [start, end] = [atob(key) || "\0", atob(range_end)];
  return end ? { start, end: end === "\0" ? endless : end } : keyRange(start);
}

/** @param {Range} range */
export function toWire({ start, end }) {
  return { key: btoa(start), range_end: btoa(end === endless ? "\0" : end) };
}

/**
 * The same keys as ranges that are in order and do not touch.
 * @param {Range[]} ranges
 */
export function merged(ranges) {
  /** @type {Range[]} */
  const result = [];
  for (const range of [...ranges].sort((a, b) => (a.start < b.start ? -1 : 1))) {
    const last = result.at(-1);
    if (!last || last.end < range.start) result.push({ ...range });
    else if (last.end < range.end) last.end = range.end;
  }
  return result;
}

/**
 * The parts of the ranges that lie within the bounds.
 * @param {Range[]} ranges
 * @param {Range} bounds
 */
export function within(ranges, bounds) {
  return ranges
    .map(({ start, end }) => ({
      start: start > bounds.start ? start : bounds.start,
      end: end < bounds.end ? end : bounds.end,
    }))
    .filter(({ start, end }) => start < end);
}

/** @param {Range[]} ranges They must be merged. @param {Range} wanted */
export function covers(ranges, wanted) {
  return ranges.some(({ start, end }) => start <= wanted.start && wanted.end <= end);
}

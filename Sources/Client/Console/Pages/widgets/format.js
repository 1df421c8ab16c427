// Numbers as people read them.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const rough = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });

/**
 * `12,345`
 * @param {number} value
 */
export function count(value) {
  return whole.format(value);
}

/**
 * The reverse of `count`, which also takes plain digits. Undefined for any other text.
 * @param {string} text
 */
export function readCount(text) {
  return /^\s*(\d+|\d{1,3}(,\d{3})+)\s*$/.test(text) ? Number(text.replaceAll(",", "")) : undefined;
}

/**
 * `0.25`, `7.5`, `1,234`
 * @param {number} value
 */
export function amount(value) {
  return (value < 10 ? rough : whole).format(value);
}

/**
 * `1 key`, `2 keys`
 * @param {number} value
 * @param {string} noun
 */
export function counted(value, noun) {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/**
 * In SI units, as etcdctl prints it.
 * @param {number} bytes
 */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return power ? `${amount(bytes / 1000 ** power)} ${"kMGT"[power - 1]}B` : `${count(bytes)} B`;
}

/**
 * `0.4 ms`, `12 s`, `3 min`, `2 h`
 * @param {number} seconds
 */
export function duration(seconds) {
  if (seconds < 1) return `${amount(seconds * 1000)} ms`;
  if (seconds < 120) return `${amount(seconds)} s`;
  return seconds < 7200 ? `${count(seconds / 60)} min` : `${count(seconds / 3600)} h`;
}

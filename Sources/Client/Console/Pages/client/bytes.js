// Keys and values are bytes. Here they are strings with one character, 0 to 255, for each byte: `atob` makes
// them, and `<` orders them as the store does.

/** @typedef {string} Bytes */

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
// biome-ignore lint/suspicious/noControlCharactersInRegex: the first range is all of ASCII.
const sequence = /[\x00-\x7f]|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|./gs;
/** Characters that are invisible, look like a blank, or change the direction of their neighbours. */
const deceptive = /(?! )[\p{C}\p{Z}]/u;

/** @param {string} text @returns {Bytes} */
export function encode(text) {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

/** @param {Bytes} bytes */
export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let place = 0; place < bytes.length; place += 1) array[place] = bytes.charCodeAt(place);
  return array;
}

/**
 * The text of bytes that are UTF-8, else undefined.
 * @param {Bytes} bytes
 */
export function decode(bytes) {
  if (!/[\x80-\xff]/.test(bytes)) return bytes;
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return undefined;
  }
}

/**
 * The text of bytes that pass through a text area unchanged and hide nothing.
 * @param {Bytes} bytes
 */
export function plainText(bytes) {
  const text = decode(bytes);
  return text === undefined || deceptive.test(text.replace(/[\n\t]/g, "")) ? undefined : text;
}

/**
 * Two digits for each byte.
 * @param {Bytes} bytes
 */
export function hexDigits(bytes) {
  return Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0"));
}

/**
 * The bytes that hexadecimal digits stand for, or undefined if they are malformed.
 * @param {string} text
 */
export function fromHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) return undefined;
  return digits.replace(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16)));
}

/**
 * One line that no other bytes have: what cannot be seen is `\xNN`, a backslash `\\`.
 * @param {Bytes} bytes
 */
export function escaped(bytes) {
  return bytes.replace(sequence, (piece) => {
    const text = decode(piece);
    if (text === undefined || deceptive.test(text)) return `\\x${hexDigits(piece).join("\\x")}`;
    return text === "\\" ? "\\\\" : text;
  });
}

/**
 * The reverse of `escaped`. Any other backslash stands for itself.
 * @param {string} text
 * @returns {Bytes}
 */
export function unescaped(text) {
  return encode(text).replace(/\\\\|\\x([0-9a-fA-F]{2})/g, (_, digits) => fromHex(digits ?? "5c") ?? "");
}

// A value as text, as JSON or as hexadecimal digits.

import { escaped, hexDigits, plainText } from "../client/bytes.js";
import { h } from "./dom.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {"JSON" | "Text" | "Hex"} Form */

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;
/** Deeper levels are not indented further, or a small value could fill the memory with blanks. */
const indentMax = 32;
/** A longer text is not coloured. */
const colouredMax = 100_000;

/**
 * The forms in which a value can be shown, the best first.
 * @param {Bytes} value
 * @returns {Form[]}
 */
export function formsOf(value) {
  const text = plainText(value.replaceAll("\r", ""));
  if (text === undefined) return ["Hex", "Text"];
  try {
    return JSON.parse(text) instanceof Object ? ["JSON", "Text", "Hex"] : ["Text", "Hex"];
  } catch {
    return ["Text", "Hex"];
  }
}

/** @param {Bytes} value @param {Form} form */
export function linesOf(value, form) {
  if (form === "Hex") return hexLines(value);
  if (form === "JSON") return indented(plainText(value.replaceAll("\r", " ")) ?? "").split("\n");
  return plainText(value)?.split("\n") ?? value.split("\n").map(escaped);
}

/** @param {string[]} lines @param {Form} form */
export function valueBlock(lines, form) {
  const text = lines.join("\n");
  const block = h("pre", { class: `value ${form.toLowerCase()}`, tabindex: 0, "aria-label": "Value" });
  if (form !== "JSON" || text.length > colouredMax) block.append(text);
  else for (const piece of coloured(text)) block.append(piece);
  return block;
}

/**
 * Moves only white space. Parsing and printing would round large numbers and drop repeated names.
 * @param {string} json
 */
function indented(json) {
  let depth = 0;
  const lineBreak = () => `\n${"  ".repeat(Math.min(depth, indentMax))}`;
  const pieces = (json.match(jsonToken) ?? []).map((token) => {
    if (token === "{" || token === "[") {
      depth += 1;
      return token + lineBreak();
    }
    if (token === "}" || token === "]") {
      depth -= 1;
      return lineBreak() + token;
    }
    if (token === ",") return token + lineBreak();
    return token === ":" ? ": " : token;
  });
  return pieces.join("");
}

/** @param {string} json */
function* coloured(json) {
  let end = 0;
  for (const { 0: token, index = 0 } of json.matchAll(jsonToken)) {
    if ("{}[],:".includes(token[0])) continue;
    yield json.slice(end, index);
    end = index + token.length;
    const quoted = json[end] === ":" ? "name" : "string";
    yield h("span", { class: token[0] === '"' ? quoted : "literal" }, token);
  }
  yield json.slice(end);
}

/**
 * As `hexdump -C` prints it.
 * @param {Bytes} value
 */
function hexLines(value) {
  return (value.match(/.{1,16}/gs) ?? []).map((row, place) => {
    const offset = (place * 16).toString(16).padStart(6, "0");
    return `${offset}  ${hexDigits(row).join(" ").padEnd(47)}  ${row.replace(/[^ -~]/g, "·")}`;
  });
}

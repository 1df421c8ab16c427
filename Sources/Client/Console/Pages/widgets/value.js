// A value decoded, with its syntax, as plain text or as hexadecimal digits.

import { escaped, hexDigits, plainText } from "../client/bytes.js";
import { h } from "./dom.js";
import { coloured, syntaxOf } from "./syntax.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {"Object" | import("./syntax.js").Syntax | "Text" | "Hex"} Form */
/** @typedef {Pick<import("../client/reads.js").Pair, "value" | "object" | "isHidden">} Content */

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;
/** Deeper levels are not indented further, or a small value could fill the memory with blanks. */
const indentMax = 32;

/**
 * The forms in which a value can be shown, the best first. A hidden Secret may have none.
 * @param {Content} content
 * @returns {Form[]}
 */
export function formsOf({ value, object, isHidden }) {
  if (isHidden) return object ? ["Object"] : [];
  if (object) return ["Object", "Text", "Hex"];
  const text = plainText(value.replaceAll("\r", ""));
  if (text === undefined) return ["Hex", "Text"];
  const syntax = syntaxOf(text);
  return syntax ? [syntax, "Text", "Hex"] : ["Text", "Hex"];
}

/** @param {Content} content @param {Form} form */
export function linesOf({ value, object }, form) {
  if (form === "Object") return object?.yaml.split("\n") ?? [];
  if (form === "Hex") return hexLines(value);
  if (form === "JSON") return indented(plainText(value.replaceAll("\r", " ")) ?? "").split("\n");
  const text = plainText(form === "Text" ? value : value.replaceAll("\r\n", "\n"));
  return text?.split("\n") ?? value.split("\n").map(escaped);
}

/** @param {Content} content @param {Form} form */
export function valueBlock(content, form) {
  const text = linesOf(content, form).join("\n");
  const block = h("pre", { class: `value ${form.toLowerCase()}`, tabindex: 0, "aria-label": "Value" });
  if (form === "Text" || form === "Hex") block.append(text);
  else for (const piece of coloured(text, form === "Object" ? "YAML" : form)) block.append(piece);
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

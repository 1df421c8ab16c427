// Colours for the usual languages of configuration. They are told by a look at the text, and never parsed.

import { h } from "./dom.js";

/** @typedef {"JSON" | "YAML" | "TOML" | "XML"} Syntax TOML stands for INI and properties files too. */

/** A longer text, or a longer line, is not coloured. The second limit bounds the backtracking. */
const [textMax, lineMax] = [100_000, 1000];

const quoted = /"(?:[^"\\]|\\.)*"|'[^']*'/.source;
const literal = /-?\d[\d.eE+-]*|true|false|null/.source;
const comment = /(?<!\S)#.*/.source;

/**
 * The names of the patterns are classes of the style sheet. The first that matches counts.
 * @param {Record<string, string>} patterns
 */
function tokens(patterns) {
  const groups = Object.entries(patterns).map(([name, pattern]) => `(?<${name}>${pattern})`);
  return new RegExp(groups.join("|"), "g");
}

/** @type {Record<Syntax, RegExp>} */
const grammars = {
  JSON: tokens({ name: `(?:${quoted})(?=:)`, string: quoted, literal }),
  YAML: tokens({
    comment: `${comment}|\\(hidden.*\\)$`,
    name: `(?<=^[ -]*)(?:${quoted}|[\\w/.][^ ]*)(?=:(?: |$))`,
    literal: `(?<=[:-] )(?:${literal})(?=$| +#)`,
    string: `(?<=[:-] )(?:${quoted}|[^ |>{[].*?(?=$| #))`,
  }),
  TOML: tokens({
    comment: `${comment}|^;.*`,
    name: "^\\[.*\\]$|^ *[\\w.-]+(?= *=)",
    string: quoted,
    literal: `(?<== *)(?:${literal})(?=$| +#)`,
  }),
  XML: tokens({ comment: "<!--.*?-->", name: "<[/?]?[\\w:.-]+|[/?]?>", string: `(?<==)(?:${quoted})` }),
};

/** @param {string} text @returns {Syntax | undefined} */
export function syntaxOf(text) {
  try {
    return JSON.parse(text) instanceof Object ? "JSON" : undefined;
  } catch {
    const first = text.match(/^[^\s#;].*/m)?.[0] ?? "";
    if (/^<[?!\w]/.test(first) && text.trimEnd().endsWith(">")) return "XML";
    if (/^(---|- |[\w./-]+:( |$))/.test(first)) return "YAML";
    return /^(\[[\w .[\]-]+\]$|[\w.-]+ *=[^=])/.test(first) ? "TOML" : undefined;
  }
}

/**
 * The text in pieces.
 * @param {string} text
 * @param {Syntax} syntax
 */
export function* coloured(text, syntax) {
  let end = 0;
  for (const { 0: line, index: start = 0 } of text.length > textMax ? [] : text.matchAll(/.+/g)) {
    if (line.length > lineMax) continue;
    for (const { 0: token, index = 0, groups = {} } of line.matchAll(grammars[syntax])) {
      yield text.slice(end, start + index);
      yield h("span", { class: Object.keys(groups).find((name) => groups[name]) }, token);
      end = start + index + token.length;
    }
  }
  yield text.slice(end);
}

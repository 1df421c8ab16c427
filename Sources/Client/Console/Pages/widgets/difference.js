// The difference between two values, line by line.

import { h } from "./dom.js";
import { counted } from "./format.js";
import { blank } from "./parts.js";
import { formsOf, linesOf } from "./value.js";

/** @typedef {import("./value.js").Content} Content */
/** @typedef {{tag: "span" | "del" | "ins", text: string}} Line A `span` is in both values. */

/** If the changed parts have more pairs of lines, one is shown as replaced by the other. */
const pairsMax = 4_000_000;
const contextLines = 3;
const shownLinesMax = 2000;

/**
 * @param {Content | undefined} before Undefined where the key is missing.
 * @param {Content | undefined} after
 */
export function difference(before, after) {
  if ((before?.value ?? "") === (after?.value ?? ""))
    return blank(before && after ? "The value is the same." : "Empty value.");
  const forms = [before, after].flatMap((content) => (content?.value ? [formsOf(content)[0]] : []));
  const mixed = forms.includes("Hex") || forms.includes("Object") ? "Hex" : "Text";
  const form = new Set(forms).size === 1 ? forms[0] : mixed;
  const isHidden = before?.isHidden || after?.isHidden;
  if (isHidden && form !== "Object") return blank("The data of a Secret is hidden.");
  /** @param {import("./value.js").Form} as */
  const compareAs = (as) =>
    compare(before?.value ? linesOf(before, as) : [], after?.value ? linesOf(after, as) : []);
  let lines = compareAs(form);
  // The form has hidden the change, such as one of the white space.
  if (lines.every(({ tag }) => tag === "span")) {
    if (isHidden) return blank("Only hidden data has changed.");
    lines = compareAs(form === "Object" ? "Hex" : "Text");
  }
  const rows = folded(lines);
  const hidden = rows.splice(shownLinesMax).length;
  if (hidden) rows.push({ tag: "span", text: `⋯ ${counted(hidden, "more line")}` });
  const elements = rows.map(({ tag, text }) => h(tag, {}, text));
  return h("pre", { class: "difference", tabindex: 0, "aria-label": "Difference" }, ...elements);
}

/** @param {Line["tag"]} tag @param {string[]} texts @returns {Line[]} */
function tagged(tag, texts) {
  return texts.map((text) => ({ tag, text }));
}

/** @param {string[]} old @param {string[]} fresh */
function compare(old, fresh) {
  const shorter = Math.min(old.length, fresh.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === fresh[head]) head += 1;
  while (head + tail < shorter && old.at(-1 - tail) === fresh.at(-1 - tail)) tail += 1;
  const middle = align(old.slice(head, old.length - tail), fresh.slice(head, fresh.length - tail));
  return [...tagged("span", old.slice(0, head)), ...middle, ...tagged("span", old.slice(old.length - tail))];
}

/**
 * Keeps a longest common subsequence.
 * @param {string[]} old
 * @param {string[]} fresh
 */
function align(old, fresh) {
  /** @type {Line[]} */
  const lines = [];
  let [i, j] = [0, 0];
  if (old.length * fresh.length <= pairsMax) {
    // The length of that subsequence for the lines from i and from j on is at i * width + j.
    const width = fresh.length + 1;
    const common = new Uint16Array((old.length + 1) * width);
    for (let a = old.length - 1; a >= 0; a -= 1) {
      for (let b = fresh.length - 1; b >= 0; b -= 1) {
        const at = a * width + b;
        common[at] =
          old[a] === fresh[b] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
      }
    }
    while (i < old.length && j < fresh.length) {
      const at = i * width + j;
      const changed = common[at + width] >= common[at + 1] ? "del" : "ins";
      const tag = old[i] === fresh[j] ? "span" : changed;
      lines.push({ tag, text: tag === "ins" ? fresh[j] : old[i] });
      if (tag !== "ins") i += 1;
      if (tag !== "del") j += 1;
    }
  }
  return [...lines, ...tagged("del", old.slice(i)), ...tagged("ins", fresh.slice(j))];
}

/**
 * Replaces each run of lines that are far from every change by one mark.
 * @param {Line[]} lines
 */
function folded(lines) {
  /** @param {number} place */
  const isNear = (place) =>
    lines
      .slice(Math.max(0, place - contextLines), place + contextLines + 1)
      .some(({ tag }) => tag !== "span");
  return lines.flatMap((line, place) => {
    if (isNear(place)) return [line];
    return place === 0 || isNear(place - 1) ? tagged("span", ["⋯"]) : [];
  });
}

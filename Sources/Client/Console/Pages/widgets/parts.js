// The small parts of which all views are made.

import { explain, Refusal, Silence } from "../client/gateway.js";
import { h, svg, update } from "./dom.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {"good" | "warning" | "problem" | "accent" | "plain"} Tone */

/** @param {string} title @param {Child} aside Stands at the right of the title. @param {Child[]} content */
export function card(title, aside, ...content) {
  const head = h("header", {}, h("h2", {}, title), aside);
  return h("section", { class: "card", "aria-label": title }, head, ...content);
}

/** @param {string} label @param {() => unknown} onclick @param {"primary" | "danger" | "quiet"} [kind] */
export function button(label, onclick, kind) {
  return h("button", { type: "button", class: kind, onclick }, label);
}

/** @param {string} text @param {Tone} tone */
export function badge(text, tone = "plain") {
  return h("span", { class: `badge ${tone}` }, text);
}

/** @param {Child[]} children */
export function muted(...children) {
  return h("span", { class: "muted" }, ...children);
}

/**
 * Stands where there is nothing to show.
 * @param {Child[]} children
 */
export function blank(...children) {
  return h("p", { class: "blank" }, ...children);
}

/** @param {string} label @param {HTMLElement} input */
export function field(label, input) {
  return h("label", { class: "field" }, h("span", {}, label), input);
}

/**
 * An input for `readCount`. One of the type `number` would not take a pasted `3,669`.
 * @param {number} [value]
 */
export function countInput(value) {
  return h("input", { inputmode: "numeric", autocomplete: "off", value });
}

/** @param {string} label @param {HTMLInputElement} checkbox */
export function option(label, checkbox) {
  return h("label", { class: "option" }, checkbox, label);
}

/**
 * A time in the zone of the browser. That of today has no date.
 * @param {string | undefined} datetime As in RFC 3339.
 */
export function moment(datetime) {
  if (!datetime) return undefined;
  const date = new Date(datetime);
  const text =
    date.toDateString() === new Date().toDateString() ? date.toLocaleTimeString() : date.toLocaleString();
  return h("time", { class: "muted", datetime, title: datetime }, text);
}

/** @param {number} share From 0 to 1. @param {string} label @param {Tone} tone */
export function meter(share, label, tone = "accent") {
  const percent = Math.round(Math.min(1, share) * 100);
  const attributes = { class: `meter ${tone}`, role: "meter", "aria-label": label, "aria-valuenow": percent };
  return svg("svg", attributes, svg("rect", { width: `${Math.max(percent, 3)}%`, height: "100%" }));
}

/** @param {number} bytes @param {number} quota */
export function quotaMeter(bytes, quota) {
  return meter(bytes / quota, "Quota used", bytes > quota * 0.8 ? "problem" : "accent");
}

/**
 * Names with their values.
 * @param {Record<string, Child>} entries Those without a value are left out.
 */
export function facts(entries) {
  const known = Object.entries(entries).filter(([, value]) => value);
  const items = known.map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value)));
  return h("dl", { class: "facts" }, ...items);
}

/** @param {string[]} titles One that begins with `>` is of a column of numbers. @param {Child[][]} rows */
export function table(titles, rows) {
  /** @param {number} column */
  const aligned = (column) => ({ class: titles[column].startsWith(">") && "number" });
  const head = titles.map((title, column) => h("th", aligned(column), title.replace(/^>/, "")));
  const body = rows.map((row) => h("tr", {}, ...row.map((cell, column) => h("td", aligned(column), cell))));
  const content = h("table", {}, h("thead", {}, h("tr", {}, ...head)), h("tbody", {}, ...body));
  return h("div", { class: "scrolls" }, content);
}

/**
 * Buttons of which one is pressed.
 * @template {string} Choice
 * @param {string} label
 * @param {Choice[]} choices
 * @param {Choice} chosen
 * @param {(choice: Choice) => void} choose
 */
export function segments(label, choices, chosen, choose) {
  const buttons = choices.map((choice) =>
    h(
      "button",
      { type: "button", "aria-pressed": `${choice === chosen}`, onclick: () => choose(choice) },
      choice,
    ),
  );
  return h("div", { class: "segments", role: "group", "aria-label": label }, ...buttons);
}

const outlines = {
  chevron: "M6 4l4 4-4 4",
  key: "M4 2.5h5l3 3v8H4zM9 2.5v3h3",
  check: "M3.5 8.5l3 3 6-7",
};

/** @param {keyof typeof outlines} name */
export function icon(name) {
  const attributes = { class: `icon ${name}`, viewBox: "0 0 16 16", "aria-hidden": "true" };
  return svg("svg", attributes, svg("path", { d: outlines[name] }));
}

/**
 * A place for the error of repeated work. What concerns the whole page is left to the banner and the login.
 */
export function trouble() {
  const element = h("p", { class: "notice problem", role: "alert" });
  /** @param {unknown} [error] */
  function report(error) {
    const isGeneral = error instanceof Silence || (error instanceof Refusal && error.isAboutLogin);
    update(element, Boolean(error) && !isGeneral && explain(error));
  }
  return { element, report };
}

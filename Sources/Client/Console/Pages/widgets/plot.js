// Lines over time.

import { h, svg } from "./dom.js";
import { duration } from "./format.js";

/** @typedef {{name: string, values: (number | undefined)[]}} Series A value for each time, or a gap. */

/** The time axis grows with the samples, from this span on. */
const spanMsMin = 30_000;
const [width, height] = [600, 100];

/**
 * @param {number[]} times In milliseconds, ascending.
 * @param {Series[]} series One or two.
 * @param {(value: number) => string} format
 */
export function plot(times, series, format) {
  const now = times.at(-1) ?? 0;
  const span = Math.max(spanMsMin, now - (times[0] ?? 0));
  const top = roundedUp(Math.max(...series.flatMap(({ values }) => values.map((value) => value ?? 0))));
  /** @param {number} place */
  const x = (place) => (width * (1 - (now - times[place]) / span)).toFixed(1);
  const shapes = series.flatMap(({ values }, number) =>
    runs(values).flatMap((run) => {
      const line = run.map(
        (place) => `${x(place)},${(height * (1 - (values[place] ?? 0) / top)).toFixed(1)}`,
      );
      // A line without a length is drawn as its round ends.
      if (run.length === 1)
        return [svg("polyline", { class: `series-${number} dot`, points: `${line} ${line}` })];
      const area = [`${x(run[0])},${height}`, ...line, `${x(run[run.length - 1])},${height}`];
      return [
        svg("polygon", { class: `series-${number}`, points: area.join(" ") }),
        svg("polyline", { class: `series-${number}`, points: line.join(" ") }),
      ];
    }),
  );
  const grid = svg("path", { d: [0, height / 2, height].map((y) => `M0 ${y}H${width}`).join("") });
  const legend = series.map(({ name, values }, number) => {
    const last = values.at(-1);
    return h(
      "span",
      { class: `series-${number}` },
      name,
      h("b", {}, last === undefined ? "–" : format(last)),
    );
  });
  /** @param {string} axis @param {string[]} texts */
  const labels = (axis, texts) =>
    h("div", { class: axis, "aria-hidden": "true" }, ...texts.map((text) => h("span", {}, text)));
  const frame = { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" };
  return h(
    "figure",
    { class: "plot" },
    h("figcaption", {}, ...legend),
    labels("y-axis", [format(top), format(top / 2), "0"]),
    svg("svg", frame, grid, ...shapes),
    labels("x-axis", [`${duration(span / 1000)} ago`, "now"]),
  );
}

/**
 * The next number whose half is round too.
 * @param {number} value
 */
function roundedUp(value) {
  if (!(value > 0)) return 1;
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * ([1, 2, 3, 4, 6, 8].find((step) => step * unit >= value) ?? 10);
}

/**
 * The places of the values between gaps.
 * @param {Series["values"]} values
 */
function runs(values) {
  /** @type {number[][]} */
  const all = [[]];
  for (const [place, value] of values.entries()) {
    if (value === undefined) all.push([]);
    else all[all.length - 1].push(place);
  }
  return all.filter((run) => run.length > 0);
}

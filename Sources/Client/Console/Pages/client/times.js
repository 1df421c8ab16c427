// When revisions were written. The store does not know that, but an archive or an audit log may.

import { about } from "./about.js";
import { job } from "./gateway.js";
import { member } from "./member.js";
import { repeat, restFactor } from "./pacing.js";

/** The files lag behind the store, and may lack a revision for ever. So each try waits twice as long. */
const firstRetryMs = 1000;
/** A question may read a whole audit log. So the page asks one at a time, and rests after a slow one. */
let restsUntil = 0;

/**
 * Keeps the times of the revisions that `wanted` returns.
 * @param {AbortSignal} signal
 * @param {() => number[]} wanted
 * @param {() => void} changed
 * @returns {(revision: number) => string | undefined} As in RFC 3339.
 */
export function followTimes(signal, wanted, changed) {
  /** @type {Map<number, {time?: string, tries: number, dueAt: number}>} */
  let known = new Map();
  async function load() {
    known = new Map(wanted().map((revision) => [revision, known.get(revision) ?? { tries: 0, dueAt: 0 }]));
    const due = [...known].filter(([, { time, dueAt }]) => !time && dueAt <= performance.now());
    const began = performance.now();
    if (!due.length || began < restsUntil) return;
    restsUntil = Infinity;
    const revisions = due.map(([revision]) => `&revision=${revision}`).join("");
    const times = await job(`times?cluster=${member.clusterID}${revisions}`).catch(() => ({}));
    restsUntil = began + (performance.now() - began) * restFactor;
    for (const [revision, { tries }] of due) {
      const dueAt = performance.now() + firstRetryMs * 2 ** tries;
      known.set(revision, { time: times[revision], tries: tries + 1, dueAt });
    }
    changed();
  }
  if (about.hasTimes) repeat(signal, load, { everyMs: 500 });
  return (revision) => known.get(revision)?.time;
}

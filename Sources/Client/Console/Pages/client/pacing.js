// When the page may ask the member. A tab that is hidden or not logged in asks nothing, and slow answers
// are asked for less often.

import { session } from "./session.js";

/** Work that repeats by itself rests this many times as long as it took, but at most `restMsMax`. */
export const restFactor = 10;
const restMsMax = 20_000;
const retryMs = 2000;

/** @param {number} milliseconds */
export function sleep(milliseconds) {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

/**
 * Returns when requests make sense, or when the signal is aborted.
 * @param {AbortSignal} signal
 */
export async function whenActive(signal) {
  while (!signal.aborted && (document.hidden || session.needsLogin)) await sleep(200);
}

/**
 * Does the work now, and again from time to time, until the signal is aborted. Runs never overlap.
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} work
 * @param {{everyMs?: number, report?: (error?: unknown) => void, isSteady?: boolean}} options
 *   `report` hears how each run has ended. With `isSteady` a slow run does not put the next one off.
 * @returns {() => void} Asks for another run soon.
 */
export function repeat(signal, work, { everyMs = 60_000, report = () => {}, isSteady = false }) {
  let wake = () => {};
  async function run() {
    for (await whenActive(signal); !signal.aborted; await whenActive(signal)) {
      const woken = new Promise((resolve) => {
        wake = () => resolve(undefined);
      });
      const began = performance.now();
      const error = await work().then(
        () => undefined,
        (failure) => failure,
      );
      if (!signal.aborted) report(error);
      const took = isSteady ? 0 : performance.now() - began;
      const restMs = Math.max(error ? retryMs : everyMs, Math.min(took * restFactor, restMsMax));
      await Promise.race([sleep(restMs), Promise.all([woken, sleep(Math.min(100 + took, 1000))])]);
    }
  }
  run();
  return () => wake();
}

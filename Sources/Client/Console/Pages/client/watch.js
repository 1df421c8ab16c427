// Watches, over one streamed response of the gateway.

import { call, Refusal, results, Silence, send } from "./gateway.js";
import { sleep, whenActive } from "./pacing.js";
import { toWire } from "./ranges.js";
import { toPair } from "./reads.js";

/** @typedef {{range: import("./ranges.js").Range, from: number, onlyDeletions?: boolean}} Watcher */
/** @typedef {import("./reads.js").Pair} Change A deletion has the version 0. */
/**
 * @typedef {object} Listener
 * @property {(now: number) => Watcher[]} begin
 * @property {(changes: Change[]) => void} changed Called without changes when a watcher has begun.
 * @property {() => void} [lost] The stream has ended, and another is tried.
 */

/** A stream that brings more than this within `floodMs` is given up, to spare the member and the browser. */
const floodBytes = 16_000_000;
const floodMs = 10_000;
/** `etcdctl ui` gets a new token by its next call. */
const oldToken = /^(invalid auth token|revision of auth store is old)/;

export class Flood extends Error {
  message = "these keys change faster than the page can follow";
}

/**
 * Watches until the signal is aborted. The stream is closed while the tab is hidden, because a browser has
 * only six connections to a host. Each new stream asks `begin` for its watchers, given the present revision,
 * and may repeat earlier changes.
 * @param {AbortSignal} signal
 * @param {Listener} listener
 */
export async function watch(signal, listener) {
  let compacted = 0;
  for (await whenActive(signal); !signal.aborted; await whenActive(signal)) {
    const stream = new AbortController();
    const close = () => stream.abort();
    signal.addEventListener("abort", close, { signal: stream.signal });
    document.addEventListener("visibilitychange", close, { signal: stream.signal });
    try {
      const watchers = listener.begin(Number((await call("maintenance/status")).header.revision));
      if (!watchers.length) return;
      const requests = watchers.map((watcher) => createRequest(watcher, compacted));
      compacted = await receive(await send("../v3/watch", requests.join("\n"), stream), listener);
    } catch (error) {
      const passes =
        error instanceof Refusal &&
        (error.isAboutLogin || error.status >= 429 || oldToken.test(error.message));
      if (!(passes || error instanceof Silence)) throw error;
      if (!signal.aborted) listener.lost?.();
      await sleep(1000);
    } finally {
      close();
    }
  }
}

/** @param {Watcher} watcher @param {number} compacted */
function createRequest({ range, from, onlyDeletions }, compacted) {
  const filters = onlyDeletions ? ["NOPUT"] : [];
  const start_revision = Math.max(from, compacted, 1);
  return JSON.stringify({ create_request: { ...toWire(range), start_revision, filters, fragment: true } });
}

/**
 * Returns only if a watcher began before the compacted revision, with that revision.
 * @param {Response} response
 * @param {Listener} listener
 */
async function receive(response, listener) {
  for await (const result of results(response, floodGuard())) {
    if (result.compact_revision) return Number(result.compact_revision);
    if (result.canceled) throw new Refusal((result.cancel_reason ?? "").replace(/^.*desc = /, ""), 400);
    /** @type {any[]} */
    const events = result.events ?? [];
    listener.changed(events.map(({ kv }) => toPair(kv)));
  }
  throw new Silence();
}

/** @returns {(bytes: number) => void} Counts what a stream brings, and throws if that is too much. */
function floodGuard() {
  let period = { began: performance.now(), bytes: 0 };
  return (bytes) => {
    if (performance.now() - period.began > floodMs) period = { began: performance.now(), bytes: 0 };
    period.bytes += bytes;
    if (period.bytes > floodBytes) throw new Flood();
  };
}

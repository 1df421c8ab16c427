// Watches, over one streamed response of the gateway.

import { call, Refusal, Silence, send, silence } from "./gateway.js";
import { sleep, whenActive } from "./pacing.js";
import { toWire } from "./ranges.js";
import { toPair } from "./reads.js";

/** @typedef {{range: import("./ranges.js").Range, from: number, onlyDeletions?: boolean}} Watcher */
/** @typedef {import("./reads.js").Pair} Change A deletion has the version 0. */
/** @typedef {{begin: (now: number) => Watcher[], changed: (changes: Change[]) => void}} Listener */

/** A stream that brings more than this within `floodMs` is given up, to spare the member and the browser. */
const floodBytes = 16_000_000;
const floodMs = 10_000;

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
      const passes = error instanceof Refusal && (error.isAboutLogin || error.status >= 429);
      if (!(passes || error instanceof Silence)) throw error;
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
  for await (const line of lines(response)) {
    const { result, error } = JSON.parse(line);
    if (error) throw new Refusal(error.message, error.http_code);
    if (result.compact_revision) return Number(result.compact_revision);
    if (result.canceled) throw new Refusal((result.cancel_reason ?? "").replace(/^.*desc = /, ""), 400);
    /** @type {any[]} */
    const events = result.events ?? [];
    listener.changed(events.map(({ kv }) => toPair(kv)));
  }
  throw new Silence();
}

/** @param {Response} response */
async function* lines(response) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let period = { began: performance.now(), bytes: 0 };
  while (reader) {
    const { value } = await reader.read().catch(silence);
    if (value === undefined) return;
    if (performance.now() - period.began > floodMs) period = { began: performance.now(), bytes: 0 };
    period.bytes += value.length;
    if (period.bytes > floodBytes) throw new Flood();
    const whole = value.split("\n");
    whole[0] = rest + whole[0];
    rest = whole.pop() ?? "";
    yield* whole;
  }
}

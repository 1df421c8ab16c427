// The rate and the latency of the calls on keys, from the differences between scrapes of /metrics.

import { send, silence } from "../client/gateway.js";
import { repeat } from "../client/pacing.js";
import { amount, duration } from "../widgets/format.js";
import { blank } from "../widgets/parts.js";
import { plot } from "../widgets/plot.js";

/**
 * @typedef {{time: number, calls: number, reads: number, seconds: number, buckets: Map<number, number>}}
 *   Totals
 */
/** @typedef {{time: number, reads?: number, writes?: number, mean?: number, slow?: number}} Sample */

const everyMs = 2000;
const keptMs = 300_000;
/** A longer time between two scrapes is a gap in the plots. */
const gapMs = 15_000;
const durations = /^etcd_server_request_duration_seconds_(\w+)\{(.*)\} (\S+)$/gm;
const handled = /^grpc_server_handled_total\{.*method="(Range|Put|DeleteRange|Txn)".*\} (\S+)$/gm;
const keyCall = /type="(Range|Put|DeleteRange|Txn)"/;

/**
 * They outlast a visit to another section.
 * @type {Sample[]}
 */
let samples = [];

/** Sends `change` with each scrape. */
export class Traffic extends EventTarget {
  /** @type {number | undefined} */
  keys = undefined;
  /** Older releases of etcd only count their calls. */
  hasDurations = true;
  /** The Unix time of the last scrape, by the clock of the server if it tells that. */
  serverSeconds = 0;
  #page = "";
  /** @type {Totals | undefined} */
  #last = undefined;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    super();
    repeat(signal, () => this.#scrape(), { everyMs, isSteady: true });
  }

  /** @param {keyof Sample} name */
  values(name) {
    return samples.map((sample) => sample[name]);
  }

  /** @param {string} name Of a metric with one series. */
  gauge(name) {
    const text = this.#page.match(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, "m"))?.[1];
    return text === undefined ? undefined : Number(text);
  }

  async #scrape() {
    const response = await send("../metrics", undefined);
    const page = await response.text().catch(silence);
    this.#page = page;
    this.serverSeconds = (Date.parse(response.headers.get("date") ?? "") || Date.now()) / 1000;
    this.keys = this.gauge("etcd_debugging_mvcc_keys_total") ?? 0;
    const timed = totals(page);
    const now = timed.calls ? timed : { ...timed, ...counts(page) };
    this.hasDurations = now.calls === timed.calls;
    samples = [...samples.filter(({ time }) => time > now.time - keptMs), between(this.#last, now)];
    this.#last = now;
    this.dispatchEvent(new Event("change"));
  }
}

/** @param {Traffic} traffic */
export function requestsPlot(traffic) {
  const series = [
    { name: "Range", values: traffic.values("reads") },
    { name: "Put, Delete, Txn", values: traffic.values("writes") },
  ];
  return plot(times(), series, (rate) => `${amount(rate)}/s`);
}

/** @param {Traffic} traffic */
export function latencyPlot(traffic) {
  if (!traffic.hasDurations) return blank("This server does not tell how long its calls take.");
  const series = [
    { name: "Mean", values: traffic.values("mean") },
    { name: "99th percentile", values: traffic.values("slow") },
  ];
  return plot(times(), series, duration);
}

function times() {
  return samples.map(({ time }) => time);
}

/** @param {string} page */
function totals(page) {
  /** @type {Totals} */
  const sum = { time: performance.now(), calls: 0, reads: 0, seconds: 0, buckets: new Map() };
  for (const [, part, labels, text] of page.matchAll(durations)) {
    const [type, value] = [labels.match(keyCall)?.[1], Number(text)];
    if (!type) continue;
    if (part === "sum") sum.seconds += value;
    if (part === "count") sum.calls += value;
    if (part === "count" && type === "Range") sum.reads += value;
    const bound = Number(labels.match(/le="(.*?)"/)?.[1]);
    if (bound) sum.buckets.set(bound, (sum.buckets.get(bound) ?? 0) + value);
  }
  return sum;
}

/** @param {string} page */
function counts(page) {
  const sum = { calls: 0, reads: 0 };
  for (const [, method, text] of page.matchAll(handled)) {
    sum.calls += Number(text);
    if (method === "Range") sum.reads += Number(text);
  }
  return sum;
}

/**
 * Counts that have fallen mean that the member was restarted.
 * @param {Totals | undefined} before
 * @param {Totals} now
 * @returns {Sample}
 */
function between(before, now) {
  const { time } = now;
  if (!before || time - before.time > gapMs || now.calls < before.calls) return { time };
  const [calls, reads, seconds] = [
    now.calls - before.calls,
    now.reads - before.reads,
    (time - before.time) / 1000,
  ];
  const rates = { time, reads: reads / seconds, writes: (calls - reads) / seconds };
  if (!calls) return rates;
  return {
    ...rates,
    mean: (now.seconds - before.seconds) / calls,
    slow: timeOfRank(calls * 0.99, before, now),
  };
}

/**
 * Interpolates within a bucket, as Prometheus does.
 * @param {number} rank
 * @param {Totals} before
 * @param {Totals} now
 */
function timeOfRank(rank, before, now) {
  let [lower, below] = [0, 0];
  for (const [bound, total] of now.buckets) {
    const within = total - (before.buckets.get(bound) ?? 0);
    if (within >= rank) return lower + ((bound - lower) * (rank - below)) / (within - below);
    [lower, below] = [bound, within];
  }
  return lower;
}

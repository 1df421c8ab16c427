// Requests to the member or the etcdctl that served the page, in the name of the user.

import { about } from "./about.js";
import { toArray } from "./bytes.js";
import { session } from "./session.js";

/** @typedef {{token?: string, signal?: AbortSignal, timeoutMs?: number}} Options */

/** For work whose time grows with the store. */
export const patiently = { timeoutMs: 3_600_000 };

/** The member has answered with an error. */
export class Refusal extends Error {
  /** @param {string} message @param {number} status */
  constructor(message, status) {
    super(message.replace(/^etcdserver: /, ""));
    this.status = status;
  }

  get isAboutLogin() {
    if (about.isLocal) return false;
    return this.status === 401 || /^(user name is empty|revision of auth store is old)/.test(this.message);
  }

  /** The server is etcd, which lacks some calls. */
  get isUnknownCall() {
    return this.status === 501;
  }

  get isCompacted() {
    return this.message.includes("has been compacted");
  }
}

/** The member has not answered. */
export class Silence extends Error {
  message = "the member does not answer";
}

/**
 * Returns a successful response, whose body may still be on its way.
 * @param {string} path Relative to the page.
 * @param {string | Uint8Array | undefined} body Without one the request is a GET.
 * @param {Options} options
 */
export async function send(path, body, { token = session.login.token, signal, timeoutMs = 15_000 } = {}) {
  const response = await fetch(path, {
    method: body === undefined ? "GET" : "POST",
    // No page of another origin can send the first header, so the member knows the console behind a proxy.
    headers: { "X-Etcd-Console": "1", ...(token && { Authorization: token }) },
    body,
    signal: signal ?? abortedAfter(timeoutMs),
  }).catch(silence);
  if (response.ok) return response;
  const refusal = new Refusal(await reason(response), response.status);
  if (refusal.isAboutLogin) session.refused(token);
  throw refusal;
}

/** @param {Response} failure */
async function reason(failure) {
  const [type, text] = [failure.headers.get("Content-Type"), await failure.text().catch(silence)];
  if (type === "application/json") {
    const { message, error } = JSON.parse(text);
    return message ?? error?.message ?? text;
  }
  // Only a proxy answers in HTML.
  if (!type?.startsWith("text/html")) return text.trim();
  return failure.status >= 502 ? silence() : `a proxy has answered ${failure.status} ${failure.statusText}`;
}

/** @param {number} milliseconds */
function abortedAfter(milliseconds) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), milliseconds);
  return controller.signal;
}

/** @returns {never} */
export function silence() {
  throw new Silence();
}

/**
 * A call of the JSON gateway. Its answers have 64-bit numbers as texts, and lack what is zero or empty.
 * @param {string} path Below /v3/.
 * @param {object} request
 * @param {Options} [options]
 * @returns {Promise<any>}
 */
export async function call(path, request = {}, options) {
  return (await send(`../v3/${path}`, JSON.stringify(request), options)).json().catch(silence);
}

/**
 * One of the jobs that Job.swift describes.
 * @param {string} path Below /ui/.
 * @param {import("./bytes.js").Bytes} body
 * @param {Options} options
 * @returns {Promise<any>}
 */
export async function job(path, body = "", options = patiently) {
  return (await send(path, toArray(body), options)).json().catch(silence);
}

/**
 * The messages of a streamed answer.
 * @param {Response} response
 * @param {(bytes: number) => void} [received] Hears the size of each piece.
 * @returns {AsyncGenerator<any>}
 */
export async function* results(response, received) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  while (reader) {
    const { value } = await reader.read().catch(silence);
    if (value === undefined) return;
    received?.(value.length);
    const lines = value.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const { result, error } = JSON.parse(line);
      if (error) throw new Refusal(error.message, error.http_code);
      yield result;
    }
  }
}

/**
 * What went wrong, as a sentence.
 * @param {unknown} error
 */
export function explain(error) {
  const text = error instanceof Error ? error.message : String(error);
  if (text.startsWith("CommonName of client")) {
    return "While authentication is on, the client certificate of the browser must not have a common name.";
  }
  if (about.isLocal && text === "user name is empty")
    return "Authentication is on. Give etcdctl ui a --user.";
  if (text.endsWith("database space exceeded")) return "The database is full, so this was not written.";
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;
}

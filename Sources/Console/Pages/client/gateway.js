// Requests to the member that served the page, in the name of the user.

import { session } from "./session.js";

/** @typedef {{token?: string, signal?: AbortSignal, timeoutMs?: number}} Options */

/** The member has answered with an error. */
export class Refusal extends Error {
  /** @param {string} message @param {number} status */
  constructor(message, status) {
    super(message.replace(/^etcdserver: /, ""));
    this.status = status;
  }

  get isAboutLogin() {
    return this.status === 401 || /^(user name is empty|revision of auth store is old)/.test(this.message);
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
 * @param {string | undefined} body Without one the request is a GET.
 * @param {Options} options
 */
export async function send(path, body, { token = session.login.token, signal, timeoutMs = 15_000 } = {}) {
  const response = await fetch(path, {
    method: body === undefined ? "GET" : "POST",
    headers: token ? { Authorization: token } : {},
    body,
    signal: signal ?? abortedAfter(timeoutMs),
  }).catch(silence);
  if (response.ok) return response;
  const text = await response.text().catch(silence);
  const isJSON = response.headers.get("Content-Type") === "application/json";
  const refusal = new Refusal((isJSON && JSON.parse(text).message) || text.trim(), response.status);
  if (refusal.isAboutLogin) session.refused(token);
  throw refusal;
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
 * What went wrong, as a sentence.
 * @param {unknown} error
 */
export function explain(error) {
  const text = error instanceof Error ? error.message : String(error);
  if (text.startsWith("CommonName of client")) {
    return "While authentication is on, the client certificate of the browser must not have a common name.";
  }
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;
}

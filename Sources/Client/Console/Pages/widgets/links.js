// The places of the console, in the fragment of its URL. A place only ever shows something.

import { escaped, unescaped } from "../client/bytes.js";
import { hexID } from "../client/member.js";
import { h } from "./dom.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */
/** @typedef {{kind: string, name: Bytes}} Place */

/** @param {"key" | "prefix" | "leases"} kind @param {Bytes} name */
export function href(kind, name) {
  return `#${kind}=${encodeURIComponent(escaped(name)).replaceAll("%2F", "/")}`;
}

/** @returns {Place} */
export function currentPlace() {
  const [[kind, name] = ["cluster", ""]] = new URLSearchParams(location.hash.slice(1));
  return { kind, name: unescaped(name) };
}

/**
 * A key or a prefix.
 * @param {Bytes} name
 */
export function code(name) {
  return h("code", {}, escaped(name));
}

/** @param {"key" | "prefix"} kind @param {Bytes} name */
export function link(kind, name) {
  return h("a", { href: href(kind, name) }, code(name));
}

/** @param {string} lease In decimal digits. */
export function leaseLink(lease) {
  return h("a", { href: href("leases", hexID(lease)) }, code(hexID(lease)));
}

// A permission of a role in words.

import { fromWire, keyRange, prefixRange } from "../client/ranges.js";
import { code } from "../widgets/links.js";
import { badge, muted } from "../widgets/parts.js";

/** @typedef {{permType?: keyof typeof types, key?: string, range_end?: string}} Permission */

export const types = { READ: "Read", READWRITE: "Read and write", WRITE: "Write" };

/** @param {Permission} permission */
export function permissionParts(permission) {
  const { permType = "READ" } = permission;
  return [badge(types[permType], permType === "READ" ? "plain" : "accent"), ...keys(fromWire(permission))];
}

/** @param {import("../client/ranges.js").Range} range */
function keys({ start, end }) {
  const all = prefixRange("");
  if (end === all.end) return start === all.start ? [muted("all keys")] : [muted("from"), code(start)];
  if (end === keyRange(start).end) return [muted("key"), code(start)];
  if (end === prefixRange(start).end) return [muted("prefix"), code(start)];
  return [muted("from"), code(start), muted("to before"), code(end)];
}

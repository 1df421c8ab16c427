// The head of the pane for a key or a prefix.

import { escaped } from "../client/bytes.js";
import { levelBelow } from "../client/reads.js";
import { h } from "../widgets/dom.js";
import { href } from "../widgets/links.js";

/**
 * The name, in which each level above is a link.
 * @param {import("../client/bytes.js").Bytes} name
 * @param {import("../widgets/dom.js").Child[]} actions
 */
export function heading(name, ...actions) {
  const links = [];
  let above = "";
  for (let at = levelBelow("", name); at && at !== name; at = levelBelow(at, name)) {
    links.push(h("a", { href: href("prefix", at) }, escaped(at.slice(above.length))));
    above = at;
  }
  const title = name ? h("code", {}, ...links, escaped(name.slice(above.length))) : "All keys";
  return h("header", {}, h("h2", { class: "path" }, title), h("div", { class: "actions" }, ...actions));
}

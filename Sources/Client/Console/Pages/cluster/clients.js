// Who uses this member and what fills the store, as `etcdctl top` lists them.

import { escaped } from "../client/bytes.js";
import { call } from "../client/gateway.js";
import { repeat } from "../client/pacing.js";
import { session } from "../client/session.js";
import { h, update } from "../widgets/dom.js";
import { amount, count, size } from "../widgets/format.js";
import { link } from "../widgets/links.js";
import { badge, blank, card, muted, table, trouble } from "../widgets/parts.js";

const rowsMax = 8;
/** A certificate that ends sooner than this is marked, as doctor names it. */
const soonMs = 7 * 86_400_000;

/** @param {AbortSignal} signal */
export function usageCards(signal) {
  const scope = session.login.rights.isRoot ? "this member" : "your own, at this member";
  const clients = usageCard("Heaviest clients", scope, signal, 2000, async () => {
    const { clients = [] } = await call("usage/clients");
    return table(
      ["Client", ">CPU", ">Calls/s", ">Traffic/s", ">Watches"],
      clients.slice(0, rowsMax).map(row),
    );
  });
  const prefixes = usageCard("Largest prefixes", "with their old revisions", signal, 30_000, async () => {
    const { prefixes = [] } = await call("usage/prefixes", { depth: 2 });
    return table(["Prefix", ">Keys", ">Size", ">History"], prefixes.slice(0, rowsMax).map(prefixRow));
  });
  const connections = usageCard("Connections", scope, signal, 5000, async () => {
    const { connections = [], connection_count = 0 } = await call("usage/clients", {
      with_connections: true,
    });
    /** @param {any} each */
    const rank = (each) => (doubt(each) ? Number.MAX_VALUE : Number(each.calls ?? 0));
    const listed = [...connections].sort((a, b) => rank(b) - rank(a)).slice(0, 2 * rowsMax);
    const rest = Number(connection_count) - listed.length;
    return h(
      "div",
      {},
      table(["Client", "Issuer", "Expires", ">Calls", ">Watches"], listed.map(connectionRow)),
      rest > 0 && h("footer", {}, muted(`And ${count(rest)} more.`)),
    );
  });
  return [h("div", { class: "pair" }, clients, prefixes), connections];
}

/**
 * A card whose content `load` renews.
 * @param {string} title
 * @param {string} scope
 * @param {AbortSignal} signal
 * @param {number} everyMs
 * @param {() => Promise<HTMLElement>} load
 */
export function usageCard(title, scope, signal, everyMs, load) {
  const content = h("div");
  const { element, report } = trouble();
  /** @param {any} error */
  function excuse(error) {
    if (!error.isUnknownCall) throw error;
    return blank("This server does not count that.");
  }
  repeat(signal, async () => update(content, await load().catch(excuse)), { everyMs, report });
  return card(title, muted(scope), element, content);
}

/** @param {{user?: string, certificate?: string, remote?: string}} caller */
export function callerCell({ user = "", certificate = "", remote = "" }) {
  return h(
    "span",
    {},
    user && h("b", {}, escaped(atob(user)), " "),
    certificate && h("span", {}, muted("certificate "), h("b", {}, escaped(atob(certificate)), " ")),
    user || certificate ? muted(remote) : remote,
  );
}

/** @param {any} connection */
function doubt({ refusal, former_authority, expiry }) {
  if (refusal) return "refused now";
  if (expiry * 1000 < Date.now() + soonMs) return expiry * 1000 < Date.now() ? "expired" : "expires soon";
  return former_authority && "former authority";
}

/** @param {any} connection */
function connectionRow(connection) {
  const { caller, issuer = "", expiry, calls = 0, watches = 0 } = connection;
  const text = doubt(connection);
  return [
    callerCell(caller),
    issuer,
    h("span", {}, expiry && new Date(expiry * 1000).toLocaleString(), " ", text && badge(text, "warning")),
    count(Number(calls)),
    count(Number(watches)),
  ];
}

/** @param {any} usage */
function prefixRow({ prefix = "", keys = 0, bytes = 0, history_bytes = 0 }) {
  const title = prefix ? link("prefix", atob(prefix)) : "All keys";
  return [title, count(Number(keys)), size(Number(bytes)), size(Number(history_bytes))];
}

/** @param {any} client */
function row({ kind, name = "", remote, watches = 0, per_second: rates = {} }) {
  const { seconds = 0, calls = 0, received_bytes = 0, sent_bytes = 0, refusals = 0 } = rates;
  const title = h("b", {}, escaped(atob(name)));
  const where = kind !== "address" && muted(` ${kind}`);
  return [
    h("span", { title: remote }, title, where, " ", refusals > 0 && badge("refused", "warning")),
    `${(seconds * 100).toFixed(1)} %`,
    amount(calls),
    size(received_bytes + sent_bytes),
    count(Number(watches)),
  ];
}

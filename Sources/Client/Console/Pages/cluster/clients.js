// The clients that cost this member most, as `etcdctl top` lists them.

import { escaped } from "../client/bytes.js";
import { call } from "../client/gateway.js";
import { repeat } from "../client/pacing.js";
import { session } from "../client/session.js";
import { h, update } from "../widgets/dom.js";
import { amount, count, size } from "../widgets/format.js";
import { badge, blank, card, muted, table, trouble } from "../widgets/parts.js";

const rowsMax = 8;

/** @param {AbortSignal} signal */
export function clientsCard(signal) {
  const content = h("div");
  const { element, report } = trouble();
  async function refresh() {
    /** @type {{clients?: any[]}} */
    const { clients = [] } = await call("usage/clients");
    const titles = ["Client", ">CPU", ">Calls/s", ">Traffic/s", ">Watches"];
    update(content, table(titles, clients.slice(0, rowsMax).map(row)));
  }
  /** @param {any} error */
  function excuse(error) {
    if (!error.isUnknownCall) throw error;
    update(content, blank("This server does not count what its clients cost."));
  }
  if (session.login.rights.isRoot) repeat(signal, () => refresh().catch(excuse), { everyMs: 2000, report });
  else update(content, blank("Only users with the role root see the clients."));
  return card("Heaviest clients", muted("this member"), element, content);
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

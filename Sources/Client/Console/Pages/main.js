// Starts the console, and shows the section that the URL names.

import { showAccess } from "./access/section.js";
import { renewRights } from "./client/auth.js";
import { member } from "./client/member.js";
import { session } from "./client/session.js";
import { showCluster } from "./cluster/section.js";
import { showFrame } from "./frame.js";
import { showKeys } from "./keys/section.js";
import { showLeases } from "./leases/section.js";
import { askForLogin } from "./login.js";
import { byID, h, update } from "./widgets/dom.js";
import { currentPlace } from "./widgets/links.js";

/**
 * Fills the parent and keeps it fresh until the signal is aborted. Returns what moves it to a place.
 * @typedef {(parent: HTMLElement, signal: AbortSignal) => (place: Place) => void} Show
 */
/** @typedef {import("./widgets/links.js").Place} Place */

/** @type {{title: string, kinds: string[], show: Show}[]} */
const sections = [
  { title: "Cluster", kinds: ["cluster"], show: showCluster },
  { title: "Keys", kinds: ["prefix", "key"], show: showKeys },
  { title: "Leases", kinds: ["leases"], show: showLeases },
  { title: "Users", kinds: ["users"], show: showAccess },
];

/** @type {{title: string, login: string, life: AbortController, go: ReturnType<Show>} | undefined} */
let shown;

function route() {
  if (session.needsLogin) return;
  const place = currentPlace();
  const { title, show } = sections.find(({ kinds }) => kinds.includes(place.kind)) ?? sections[0];
  // The same user with the same rights goes on where the login has ended, also in an open editor.
  const login = JSON.stringify([session.login.user, session.login.rights]);
  if (shown?.title !== title || shown.login !== login) {
    shown?.life.abort();
    for (const dialog of byID("dialogs").querySelectorAll("dialog")) dialog.close();
    const life = new AbortController();
    byID("view").replaceChildren(h("h1", { class: "unseen" }, title));
    shown = { title, login, life, go: show(byID("view"), life.signal) };
  }
  shown.go(place);
  const links = sections.map((each) =>
    h("a", { href: `#${each.kinds[0]}`, "aria-current": each.title === title && "page" }, each.title),
  );
  update(byID("sections"), ...links);
  document.title = `${title} · swift-etcd`;
  byID("app").hidden = false;
}

byID("unstarted").remove();
showFrame();
await member.look();
if (member.leader) await renewRights();
member.follow();
session.addEventListener("change", () => (session.needsLogin ? askForLogin() : member.look().then(route)));
window.addEventListener("hashchange", route);
if (session.needsLogin) askForLogin();
else route();

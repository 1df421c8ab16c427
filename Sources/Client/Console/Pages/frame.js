// What stands around every section: the leader, the user, the theme, and the banner for trouble.

import { about } from "./client/about.js";
import { explain, Silence } from "./client/gateway.js";
import { member } from "./client/member.js";
import { session } from "./client/session.js";
import { byID, h, update } from "./widgets/dom.js";
import { badge, button, muted } from "./widgets/parts.js";

export function showFrame() {
  document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";
  member.addEventListener("change", render);
  session.addEventListener("change", render);
}

function render() {
  const { user, token } = session.login;
  update(
    byID("leader"),
    member.id && muted(`On ${member.nameOf(member.id)}`),
    leaderBadge(),
    about.isReadOnly && badge("Read only"),
  );
  update(
    byID("account"),
    button(isDark() ? "Light" : "Dark", switchTheme, "quiet"),
    user && h("span", { class: "user" }, user),
    token && button("Log out", () => session.logOut(), "quiet"),
  );
  update(byID("banner"), ...banner());
}

function leaderBadge() {
  if (member.failure || !member.id) return badge("Not connected", "problem");
  if (!member.leader) return badge("No leader", "problem");
  const alarm = worstAlarm();
  return alarm ? badge(`Alarm ${alarm}`, "problem") : badge(`${member.nameOf(member.leader)} leads`, "good");
}

function worstAlarm() {
  return ["CORRUPT", "NOSPACE"].find((kind) => member.alarms.some(({ alarm }) => alarm === kind));
}

function alarmBanner() {
  const alarm = worstAlarm();
  if (!alarm) return [];
  const [effect, cause] =
    alarm === "NOSPACE"
      ? ["Writes fail", "a database has reached its quota. Keys can still be read and deleted."]
      : ["Requests fail", "the data of a member differs from that of the others."];
  return [h("b", {}, effect), ` because ${cause} `, h("a", { href: "#cluster" }, "See what to do")];
}

function banner() {
  if (member.failure instanceof Silence) {
    const who = about.isLocal ? "etcdctl ui has ended, or the cluster" : "The member";
    return [h("b", {}, `${who} does not answer.`), " What you see may be old. The page keeps trying."];
  }
  if (member.failure) return [explain(member.failure)];
  if (member.leader || !member.id) return alarmBanner();
  return [
    h("b", {}, "The cluster has no leader,"),
    " or this member is cut off from it. Keys are shown as it last knew them, and changes will fail.",
  ];
}

function isDark() {
  const { theme } = document.documentElement.dataset;
  return theme ? theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
}

function switchTheme() {
  const theme = isDark() ? "light" : "dark";
  document.documentElement.dataset.theme = theme;
  localStorage.setItem("theme", theme);
  render();
}

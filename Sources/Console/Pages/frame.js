// What stands around every section: the leader, the user, the theme, and the banner for trouble.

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
  const { user } = session.login;
  update(byID("leader"), member.id && muted(`On ${member.nameOf(member.id)}`), leaderBadge());
  update(
    byID("account"),
    button(isDark() ? "Light" : "Dark", switchTheme, "quiet"),
    user && h("span", { class: "user" }, user),
    user && button("Log out", () => session.logOut(), "quiet"),
  );
  update(byID("banner"), ...banner());
}

function leaderBadge() {
  if (member.failure || !member.id) return badge("Not connected", "problem");
  return member.leader
    ? badge(`${member.nameOf(member.leader)} leads`, "good")
    : badge("No leader", "problem");
}

function banner() {
  if (member.failure instanceof Silence) {
    return [h("b", {}, "The member does not answer."), " What you see may be old. The page keeps trying."];
  }
  if (member.failure) return [explain(member.failure)];
  if (member.leader || !member.id) return [];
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

// The questions before a key is deleted or restored, and before a prefix is deleted.

import { escaped } from "../client/bytes.js";
import { prefixRange, toWire } from "../client/ranges.js";
import { read } from "../client/reads.js";
import { put, remove, removePrefix } from "../client/writes.js";
import { ask } from "../widgets/dialog.js";
import { difference } from "../widgets/difference.js";
import { h } from "../widgets/dom.js";
import { count, counted } from "../widgets/format.js";
import { code } from "../widgets/links.js";
import { field, muted } from "../widgets/parts.js";

/** @typedef {import("../client/reads.js").Pair} Pair */

/** @param {Pair} pair */
export async function askToDelete(pair) {
  await ask({
    title: "Delete key",
    content: [
      h("p", {}, code(pair.key)),
      muted("It can be restored from its history until the next compaction."),
    ],
    action: "Delete",
    isDangerous: true,
    act: () => remove(pair),
    done: "Deleted.",
  });
}

/** @param {Pair} earlier @param {Pair | undefined} present */
export async function askToRestore(earlier, present) {
  await ask({
    title: `Restore revision ${count(earlier.revision)}`,
    content: [
      h("p", {}, code(earlier.key)),
      difference(present, earlier),
      earlier.lease &&
        !present?.lease &&
        muted("It had a lease then. It will have none, and will not expire."),
    ],
    action: "Restore",
    act: () => put(earlier.key, earlier.value, present),
    done: "Restored.",
  });
}

/**
 * Asks twice.
 * @param {import("../client/bytes.js").Bytes} prefix
 */
export async function askToDeletePrefix(prefix) {
  const seen = await read({ ...toWire(prefixRange(prefix)), keys_only: true, limit: 5 });
  const keys = counted(seen.count, "key");
  const examples = seen.pairs.map(({ key }) => h("li", {}, code(key)));
  if (seen.count > examples.length)
    examples.push(h("li", {}, muted(`and ${count(seen.count - examples.length)} more`)));
  const content = [h("p", {}, "All keys that begin with ", code(prefix), ":"), h("ul", {}, ...examples)];
  if (!(await ask({ title: `Delete ${keys}`, content, action: "Continue", isDangerous: true }))) return;
  const typed = h("input", { spellcheck: "false", autocomplete: "off", autofocus: true });
  await ask({
    title: `Really delete ${keys}?`,
    content: [h("p", {}, code(prefix)), field("Type the prefix to confirm", typed)],
    action: `Delete ${keys}`,
    isDangerous: true,
    async act() {
      if (typed.value !== escaped(prefix)) throw new Error("that is not the prefix");
      await removePrefix(prefix, seen.revision);
    },
    done: `Deleted ${keys}.`,
  });
}

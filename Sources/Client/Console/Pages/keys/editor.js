// The form that writes a value. After a conflict it keeps the draft, and shows what saving it would replace.

import { encode, escaped, fromHex, hexDigits, plainText, unescaped } from "../client/bytes.js";
import { sleep } from "../client/pacing.js";
import { Conflict, put } from "../client/writes.js";
import { ask, toast } from "../widgets/dialog.js";
import { difference } from "../widgets/difference.js";
import { h, update } from "../widgets/dom.js";
import { href } from "../widgets/links.js";
import { field, muted, segments } from "../widgets/parts.js";

/** @typedef {import("../client/bytes.js").Bytes} Bytes */

/** @typedef {{text: string, read: (text: string) => Bytes, note?: string}} Spelling */

/**
 * How a value passes unchanged through a text area, which keeps no CR. Undefined if it is no text.
 * @param {Bytes} value
 * @returns {Spelling | undefined}
 */
function spell(value) {
  const text = plainText(value.replaceAll("\r", ""));
  if (text === undefined) return undefined;
  if (!value.includes("\r")) return { text, read: encode };
  /** @param {string} typed */
  const read = (typed) => encode(typed).replaceAll("\n", "\r\n");
  if (read(text) === value) return { text, read, note: "Lines end with CR LF, also new ones." };
  const note = "The line ends differ, so a CR is \\x0d and a backslash \\\\.";
  return { text: value.split("\n").map(escaped).join("\n"), read: unescaped, note };
}

/** A value being written: as text, or as hexadecimal digits where text would not keep its bytes. */
class Draft {
  area = h("textarea", { rows: 10, spellcheck: "false" });
  choice = h("div", { class: "toolbar" });
  /**
   * Undefined while the area has digits.
   * @type {Spelling | undefined}
   */
  #spelling;

  /** @param {Bytes} value */
  constructor(value) {
    this.#show(value, "Text");
  }

  get bytes() {
    return (this.#spelling?.read ?? fromHex)(this.area.value);
  }

  /** @param {Bytes | undefined} value @param {"Text" | "Hex"} wanted */
  #show(value, wanted) {
    if (value !== undefined) {
      this.#spelling = wanted === "Text" ? spell(value) : undefined;
      this.area.value = this.#spelling?.text ?? hexDigits(value).join(" ");
    }
    const form = this.#spelling ? "Text" : "Hex";
    const choice = segments("Form of the value", ["Text", "Hex"], form, (chosen) =>
      this.#show(this.bytes, chosen),
    );
    update(
      this.choice,
      choice,
      muted(form === wanted ? this.#spelling?.note : "These bytes are no plain text."),
    );
  }
}

/**
 * @param {Bytes} key Of a new key: how its name begins.
 * @param {import("../client/reads.js").Pair} [pair] What the user has seen of the key.
 */
export async function edit(key, pair) {
  const name = h("input", {
    value: escaped(key),
    required: true,
    readonly: Boolean(pair),
    spellcheck: "false",
  });
  const draft = new Draft(pair?.value ?? "");
  const conflict = h("div", { class: "field" });
  let seen = pair;
  draft.area.autofocus = Boolean(pair);
  name.setSelectionRange(name.value.length, name.value.length);

  /** @param {HTMLButtonElement} submit */
  async function act(submit) {
    const [target, value] = [unescaped(name.value), draft.bytes];
    if (value === undefined) throw new Error("the value needs two hexadecimal digits for each byte");
    try {
      await put(target, value, seen?.key === target ? seen : undefined);
    } catch (error) {
      if (!(error instanceof Conflict)) throw error;
      // The form stays busy for so long that the second half of a double click cannot overwrite.
      await sleep(500);
      seen = error.present;
      update(conflict, h("span", {}, "What saving again would change"), difference(seen, { value }));
      update(submit, seen ? "Overwrite" : "Create again");
      throw pair ? error : new Error("this key exists already, so nothing was written");
    }
  }

  const content = [field("Key", name), field("Value", draft.area), draft.choice, conflict];
  if (!(await ask({ title: pair ? "Edit key" : "New key", content, action: "Save", act }))) return;
  toast("Saved.");
  location.hash = href("key", unescaped(name.value));
}

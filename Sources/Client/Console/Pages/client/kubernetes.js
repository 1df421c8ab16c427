// Values that Kubernetes has written. The program that serves the page decodes them, as `etcdctl get` does.

import { job } from "./gateway.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** @typedef {import("./reads.js").Pair} Pair */
/** @typedef {{kind: string, name: string, yaml: string}} KubernetesObject */

const magic = "k8s\0";
/** How a Secret begins, as protobuf and as JSON. This also knows one that is damaged further on. */
const secretHeads = [`${magic}\n\x0c\n\x02v1\x12\x06Secret`, '{"kind":"Secret","apiVersion":"v1"'];

/** @param {Bytes} value */
export function isSecret(value) {
  return secretHeads.some((head) => value.startsWith(head));
}

/**
 * What to say of such a value in place of its bytes; undefined for other values.
 * @param {Bytes} value
 */
export function describe(value) {
  if (isSecret(value)) return "Kubernetes Secret";
  if (value.startsWith("k8s:enc:")) return "Encrypted by Kubernetes";
  return value.startsWith(magic) ? "Kubernetes object" : undefined;
}

/** Decodes the states of one key, each once. */
export class Decoder {
  showsSecrets = false;
  /** @type {Map<string, KubernetesObject | undefined>} */
  #objects = new Map();

  /**
   * Sets `object` and `isHidden` of each pair, and forgets all other pairs.
   * @param {Pair[]} pairs
   */
  async decode(pairs) {
    const { showsSecrets } = this;
    const objects = new Map();
    for (const pair of pairs) {
      pair.isHidden = !showsSecrets && isSecret(pair.value);
      if (!pair.value.startsWith(magic)) continue;
      const id = `${pair.revision} ${showsSecrets}`;
      pair.object = this.#objects.has(id) ? this.#objects.get(id) : await decoded(pair.value, showsSecrets);
      objects.set(id, pair.object);
    }
    this.#objects = objects;
  }
}

/** @param {Bytes} value @param {boolean} showsSecrets @returns {Promise<KubernetesObject | undefined>} */
async function decoded(value, showsSecrets) {
  const object = await job(showsSecrets ? "decode?secrets" : "decode", value).catch((error) => {
    // A value that a proxy or the server finds too large is shown as bytes.
    if (error.status !== 413) throw error;
  });
  return object?.yaml && object;
}

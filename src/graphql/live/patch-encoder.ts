import { LRUCache } from 'lru-cache';
import { createJsonPatch } from './json-patch.js';

/** Longer results are sent whole, because a comparison would hold up all other clients for tens of milliseconds. */
const maxResultCharacters = 2 ** 21;
/** Slow subscribers of one query have skipped different results. */
const maxBasesPerResult = 3;

/** What a client gets for a result if its previous result was `base`. */
interface Encoding {
  readonly base: string;
  readonly payload: string;
}

/** Replaces the results of live queries with patches. Clients that go from the same result to the same result share one comparison. */
export class PatchEncoder {
  /** By result. The subscribers of a result are served in quick succession, so few entries suffice. */
  readonly #recent = new LRUCache<string, readonly Encoding[]>({
    max: 64,
    maxSize: (maxBasesPerResult + 1) * maxResultCharacters,
    sizeCalculation: (encodings, result) =>
      encodings.reduce((size, { base }) => size + base.length, result.length),
  });
  readonly #createPatch: typeof createJsonPatch;

  constructor(createPatch = createJsonPatch) {
    this.#createPatch = createPatch;
  }

  /**
   * Returns the function that turns each result of one operation into its payload: `{ "patch": […] }`, or the result
   * itself if that is not longer. Each payload must be sent, because it is the base of the next patch.
   */
  openStream(): (result: string) => string {
    let base: string | null = null;
    return (result) => {
      const payload = base === null ? result : this.#encode(base, result);
      base = result;
      return payload;
    };
  }

  #encode(base: string, result: string): string {
    if (Math.max(base.length, result.length) > maxResultCharacters) return result;

    const encodings = this.#recent.get(result) ?? [];
    const known = encodings.find((encoding) => encoding.base === base);
    if (known !== undefined) return known.payload;

    const patch = this.#createPatch(base, result);
    const patchPayload = patch === null ? result : `{"patch":${patch}}`;
    const payload = patchPayload.length < result.length ? patchPayload : result;
    this.#recent.set(result, [{ base, payload }, ...encodings].slice(0, maxBasesPerResult));
    return payload;
  }
}

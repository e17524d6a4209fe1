import { encodeInSlices, splitJson } from '../../base/sliced-json.js';
import { runInSlices, type SlicedWork } from '../../base/slices.js';
import type { DescribedApi } from '../../records/api/client-view.js';
import { describeSpacesInSlices } from '../../records/api/description.js';
import type { Permissions } from '../../records/model/permissions.js';

/** A project has few roles. The descriptions of 400 spaces take 3.4 MB for each role. */
const maxCachedTexts = 8;

interface CachedText {
  /** Each permission on which the text depends, and whether its caller had it. */
  readonly answers: ReadonlyMap<string, boolean>;
  readonly json: Buffer;
}

/** The descriptions of the spaces of one API as JSON. Callers share a text if their permissions agree wherever it depends on them. */
export class SpaceDescriptions {
  readonly #api: DescribedApi;
  /** The most recently used text comes first. */
  #texts: readonly CachedText[] = [];
  /** Texts are built one at a time: all open pages ask at once after a change of the schema. */
  #building: Promise<unknown> = Promise.resolve();

  constructor(api: DescribedApi) {
    this.#api = api;
  }

  async serialize(permissions: Permissions): Promise<Buffer> {
    const text = this.#find(permissions) ?? (await this.#enqueue(permissions));
    return text.json;
  }

  #enqueue(permissions: Permissions): Promise<CachedText> {
    const building = this.#building.then(
      () => this.#find(permissions) ?? runInSlices(this.#build(permissions)),
    );
    this.#building = Promise.allSettled([building]);
    return building;
  }

  #find(permissions: Permissions): CachedText | undefined {
    const text = this.#texts.find(({ answers }) =>
      [...answers].every(([permission, answer]) => permissions.has(permission) === answer),
    );
    if (text !== undefined) this.#remember(text);
    return text;
  }

  #remember(text: CachedText): void {
    const others = this.#texts.filter((other) => other !== text);
    this.#texts = [text, ...others].slice(0, maxCachedTexts);
  }

  *#build(permissions: Permissions): SlicedWork<CachedText> {
    const answers = new Map<string, boolean>();
    const has = (permission: string): boolean => {
      return answers.getOrInsertComputed(permission, () => permissions.has(permission));
    };
    const descriptions = yield* describeSpacesInSlices(this.#api, { has });
    const json = yield* encodeInSlices(splitJson(descriptions, 1));
    const text = { answers, json };
    this.#remember(text);
    return text;
  }
}

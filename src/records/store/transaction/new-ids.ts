import { randomUUID } from 'node:crypto';
import { toIdPart, type Id } from '../../model/ids.js';
import { canBeGenerated, hasSerialIds, type Space, type SpaceField } from '../../model/space.js';
import { getNewRowValues, getStepRowId, type WriteStep } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import type { IdDrawer } from '../sharded/sharded-writes.js';
import { isUpsertBySecondaryKey, type PendingSteps } from './pending-steps.js';

export interface DrawnIds {
  readonly ids: readonly unknown[];
  /** Identifies the leader that remembers the ids: write/drawn_ids.lua. */
  readonly issuer: string;
}

interface IdSources {
  readonly presetOf: (field: SpaceField) => StoredValue;
  readonly drawRandomId: IdDrawer;
  /** Asks the leader for one id for each of these spaces. */
  readonly drawOnLeader: (spaces: readonly Space[]) => Promise<DrawnIds>;
}

const isDrawableInOpenRun = (space: Space): boolean => hasSerialIds(space) && space.shardingKey === null;

/** Gives pending rows their ids before the commit, so that the ids are the same in each dry run and in the commit. */
export class NewIds {
  /** The issuer of each id that the leader has drawn, by the index of its step. */
  readonly issuers = new Map<number, string>();
  readonly #pending: PendingSteps;
  readonly #sources: IdSources;
  /** The indexes of the steps that still lack their generated id. */
  readonly #waiting = new Set<number>();
  /** An id that was asked for before the code has added its row. Null stands for a call that has failed. */
  #earlyId: { readonly space: Space; readonly drawing: Promise<DrawnIds | null> } | null = null;
  /** The space of the last id that was drawn alone, until `takeExpectedSpace`. */
  #spaceOfLastId: Space | null = null;

  constructor(pending: PendingSteps, sources: IdSources) {
    this.#pending = pending;
    this.#sources = sources;
  }

  /** Appends a step to the pending steps, with what is known about its id. */
  addStep(step: WriteStep): void {
    const [keyField] = step.space.key;
    const id = this.findId(step);
    const isGenerated = id === null && canBeGenerated(step.space, keyField);
    if (isGenerated) this.#waiting.add(this.#pending.steps.length);

    if (isUpsertBySecondaryKey(step)) this.#pending.add(step, 'unknown');
    else if (id !== null) this.#pending.add(step, { id });
    else this.#pending.add(step, isGenerated ? 'generated' : 'unknown');
  }

  /** Returns the id that a step gives, or null. */
  findId(step: WriteStep): Id {
    if ('id' in step) return step.id;
    const values = step.space.fields.map((field) => (field.isKey ? this.findNewValue(step, field) : null));
    return getStepRowId({ ...step, values });
  }

  /** Returns the value of a field in the new row of a step. Null if only the leader knows it. */
  findNewValue(step: WriteStep, field: SpaceField): StoredValue {
    const given = getNewRowValues(step)?.[field.index] ?? null;
    if (given !== null || field === step.parent?.field) return given;
    return this.#sources.presetOf(field) ?? field.default;
  }

  /** For an upsert that has found its row. */
  cancel(index: number): void {
    this.#waiting.delete(index);
  }

  /** Draws the id for the next new row, which is expected in this space. A wrong guess leaves a gap in the ids. Never rejects. */
  async drawEarly(space: Space): Promise<void> {
    const drawing = this.#sources.drawOnLeader([space]).catch(() => null);
    this.#earlyId = { space, drawing };
    await drawing;
  }

  /** Returns the space in which a loop has waited for an id since the last call, and will probably do so again. Null if there is none. */
  takeExpectedSpace(): Space | null {
    const space = this.#spaceOfLastId;
    this.#spaceOfLastId = null;
    return space !== null && isDrawableInOpenRun(space) ? space : null;
  }

  /** Like `drawEarly`, for an id that another call has drawn. */
  keepEarly(space: Space, drawn: DrawnIds): void {
    this.#earlyId = { space, drawing: Promise.resolve(drawn) };
  }

  /** Draws all missing ids. Calls must not overlap. */
  async drawAll(): Promise<void> {
    while (this.#waiting.size > 0) {
      this.#drawUuids();
      if (this.#waiting.size > 0) await this.#drawNumbers();
    }
  }

  #drawUuids(): void {
    for (const index of this.#waiting) {
      const { space } = this.#pending.at(index);
      if (space.key[0].type === 'uuid') this.#assign(index, this.#sources.drawRandomId(space, randomUUID));
    }
  }

  async #drawNumbers(): Promise<void> {
    const indexes = [...this.#waiting];
    const spaces = indexes.map((index) => this.#pending.at(index).space);
    const early = this.#earlyId;
    const [onlySpace = null] = spaces.length === 1 ? spaces : [];
    const drawnEarly = early?.space === onlySpace ? await early.drawing : null;
    this.#spaceOfLastId = onlySpace;
    this.accept(indexes, drawnEarly ?? (await this.#sources.drawOnLeader(spaces)));
  }

  /** Lists the steps that lack their ids, if the call that applies the `sent` steps can draw all these ids. Otherwise lists none. */
  listDrawableWith(sent: readonly number[]): readonly number[] {
    const waiting = [...this.#waiting];
    const areDrawable = waiting.every((index) => {
      const { kind, space } = this.#pending.at(index);
      return kind === 'add' && isDrawableInOpenRun(space) && sent.includes(index);
    });
    return areDrawable ? waiting : [];
  }

  /** Gives drawn ids to these steps. A step whose id is unusable gets no issuer, and goes on waiting. */
  accept(indexes: readonly number[], { ids, issuer }: DrawnIds): void {
    // A later row must not get a lower id.
    this.#earlyId = null;
    for (const [position, index] of indexes.entries()) {
      const { space } = this.#pending.at(index);
      const id = toIdPart(space.key[0], ids[position]);
      // The leader does not know the ids that the code has chosen for other pending rows.
      const isChosen = this.#pending.listStepsOfRow(space, id, Infinity).length > 0;
      if (isChosen) continue;
      this.#assign(index, id);
      this.issuers.set(index, issuer);
    }
  }

  #assign(index: number, id: StoredValue): void {
    const step = this.#pending.at(index);
    if (!('values' in step)) throw new TypeError('Only a new row gets an id');
    this.#pending.complete(index, { ...step, values: step.values.with(step.space.key[0].index, id) });
    this.#waiting.delete(index);
  }
}

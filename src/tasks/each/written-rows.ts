import { canBeGenerated, type Space } from '../../records/model/space.js';
import type { Read } from '../../records/query/read.js';
import { getStepRowId, type WriteStep } from '../../records/query/write.js';
import {
  getPresentName,
  isUpsertBySecondaryKey,
  PendingSteps,
} from '../../records/store/transaction/pending-steps.js';

/** Collects the steps of several calls of a function, and tells whether a read can depend on them. */
export class WrittenRows {
  readonly #steps: PendingSteps;
  /** The names of the spaces in which a step can update a row. */
  readonly #updatedSpaces = new Set<string>();

  constructor(spaces: readonly Space[]) {
    this.#steps = new PendingSteps(spaces);
  }

  add(steps: readonly WriteStep[]): void {
    for (const step of steps) {
      const { space } = step;
      const id = getStepRowId(step);
      if (isUpsertBySecondaryKey(step)) this.#steps.add(step, 'unknown');
      else if (id !== null) this.#steps.add(step, { id });
      else this.#steps.add(step, canBeGenerated(space, space.key[0]) ? 'generated' : 'unknown');
      if ('changes' in step) this.#updatedSpaces.add(getPresentName(space));
    }
  }

  canChangeRelatedRows(read: Read): boolean {
    return this.#steps.canChangeRelatedRows(read, this.#steps.steps.length);
  }

  canAffect(read: Read): boolean {
    const count = this.#steps.steps.length;
    if (read.viewpoint !== undefined && this.canChangeRelatedRows(read)) return true;
    if (read.kind === 'row') return this.#steps.chooseForRow(read.space, read.id, count) !== null;
    const canHaveUpdatedRows = read.kind === 'page' && this.#updatedSpaces.has(getPresentName(read.space));
    return canHaveUpdatedRows || this.#steps.canChangeList(read, count);
  }
}

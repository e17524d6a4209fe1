import { toCanonicalIdKey, type Id } from '../../model/ids.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import { listCascadeSpaces } from '../../query/cascades.js';
import { toDependencyFilter } from '../../query/derived-reads.js';
import type { FieldSet } from '../../query/field-use.js';
import { everyRow, listRelationFilters, type RowFilter } from '../../query/filter.js';
import { listGroupingFields } from '../../query/grouping.js';
import type { Read } from '../../query/read.js';
import { getStepRowId, type WriteStep } from '../../query/write.js';
import { listNeededFields } from '../tested-fields.js';
import { KnownValues } from './known-values.js';

/*
 * Decides which uncommitted steps can affect a read. It never computes what a step does, and in doubt a step affects the read.
 * `count` is always the number of steps that precede the read.
 */

/** The indexes of the steps that are enough for a read, or all steps. */
export type StepChoice = readonly number[] | 'all';

/** The indexes of the steps that can change the rows of one space. */
interface SpaceSteps {
  /** The steps that name this space. */
  readonly direct: number[];
  readonly byRow: Map<string | number, number[]>;
  /** The steps of which it is not known which stored rows they change, such as a removal that cascades. */
  readonly withUnknownRows: Set<number>;
  /** The first step that can change rows of the space through `on_remove`, or Infinity. */
  firstCascade: number;
  /** By the index of a field, the first step that can take a value of that field away from a row. */
  readonly firstChanges: number[];
}

type ListRead = Read<'page' | 'count' | 'groups'>;

/** A renamed space can be written under one name, and read under the other. */
export const getPresentName = ({ name, renamedTo }: Space): string => renamedTo ?? name;

export const isUpsertBySecondaryKey = (step: WriteStep): step is WriteStep<'upsert'> =>
  step.kind === 'upsert' && (step.by.length !== step.space.key.length || step.by.some(({ isKey }) => !isKey));

/** The steps that custom code has queued so far. */
export class PendingSteps {
  readonly #steps: WriteStep[] = [];
  readonly #spaces: readonly Space[];
  readonly #bySpace = new Map<string, SpaceSteps>();
  /** For each step whose row is known, all steps of that row. */
  readonly #stepsOfSameRow = new Map<number, readonly number[]>();
  readonly #knownValues = new KnownValues((index) => this.at(index));

  constructor(spaces: readonly Space[]) {
    this.#spaces = spaces;
  }

  /** The queued steps. The returned array is no copy, so it also gets later steps. */
  get steps(): readonly WriteStep[] {
    return this.#steps;
  }

  at(index: number): WriteStep {
    const step = this.#steps[index];
    if (step === undefined) throw new RangeError(`There is no step ${index}`);
    return step;
  }

  /** Appends a step. `row` is its id, or says that the row gets a new id, or that only the leader can find the row. */
  add(step: WriteStep, row: { readonly id: Id } | 'generated' | 'unknown'): void {
    const index = this.#steps.length;
    this.#steps.push(step);
    const ofSpace = this.#openSpace(step.space);
    ofSpace.direct.push(index);
    for (const field of step.space.fields)
      if (isChangedBy(step, field)) ofSpace.firstChanges[field.index] ??= index;
    if (row === 'unknown') ofSpace.withUnknownRows.add(index);
    else if (row !== 'generated') this.noteRow(index, row.id);

    for (const space of this.listCascadeSpaces(step)) {
      const ofDependent = this.#openSpace(space);
      ofDependent.withUnknownRows.add(index);
      ofDependent.firstCascade = Math.min(ofDependent.firstCascade, index);
    }
  }

  /** Records which row a step writes. */
  noteRow(index: number, id: Id): void {
    const { space } = this.at(index);
    const { byRow, withUnknownRows } = this.#openSpace(space);
    const key = toCanonicalIdKey(space, id);
    const indexes = byRow.getOrInsertComputed(key, () => []);
    indexes.push(index);
    this.#stepsOfSameRow.set(index, indexes);
    withUnknownRows.delete(index);
  }

  /** Replaces a step by its copy that has a generated id. */
  complete(index: number, step: WriteStep): void {
    this.#steps[index] = step;
    this.#knownValues.forget(index);
    // An upsert uses its id only if it finds no row.
    if (step.kind === 'add') this.noteRow(index, getStepRowId(step));
  }

  /** Lists the steps that are known to write a row. */
  listStepsOfRow(space: Space, id: Id, count: number): readonly number[] {
    const indexes = this.#bySpace.get(getPresentName(space))?.byRow.get(toCanonicalIdKey(space, id)) ?? [];
    return indexes.filter((index) => index < count);
  }

  /** Chooses the steps that decide the values of a row. Null if the row is as it is stored. */
  chooseForRow(space: Space, id: Id, count: number): StepChoice | null {
    if (this.#hasUnknownRows(space, count)) return 'all';

    const indexes = this.listStepsOfRow(space, id, count);
    if (indexes.length === 0) return null;
    return indexes.some((index) => this.#dependsOnOtherRows(index)) ? 'all' : indexes;
  }

  /** Chooses the steps that decide a list: all steps of each row that can match its filter. */
  chooseForList(read: ListRead, count: number): StepChoice {
    const isIndirect = read.viewpoint !== undefined || this.canChangeRelatedRows(read, count);
    if (isIndirect || this.#hasUnknownRows(read.space, count)) return 'all';

    const chosen = new Set<number>();
    for (const index of this.#listPossibleMatches(read)) {
      if (index >= count || chosen.has(index)) continue;
      for (const ofRow of this.#stepsOfSameRow.get(index) ?? [index]) chosen.add(ofRow);
    }
    const indexes = [...chosen].filter((index) => index < count);
    return indexes.some((index) => this.#dependsOnOtherRows(index)) ? 'all' : indexes;
  }

  #listPossibleMatches(read: Read): readonly number[] {
    const ofSpace = this.#bySpace.get(getPresentName(read.space));
    return this.#knownValues.keepPossibleMatches(ofSpace?.direct ?? [], read);
  }

  #hasUnknownRows(space: Space, count: number): boolean {
    const [first = count] = this.#bySpace.get(getPresentName(space))?.withUnknownRows ?? [];
    return first < count;
  }

  /** True if a step can have another effect without the steps of other rows, and not only be refused. */
  #dependsOnOtherRows(index: number): boolean {
    const step = this.at(index);
    if (step.parent !== undefined) return true;
    if (!isUpsertBySecondaryKey(step)) return false;
    // Without the step that has freed its key, the upsert would find the former row.
    const firstChanges = this.#bySpace.get(getPresentName(step.space))?.firstChanges ?? [];
    return step.by.some((field) => (firstChanges[field.index] ?? index) < index);
  }

  /** Finds the last wanted step among those whose row can match the filter of a read. */
  findLastMatch(read: Read, count: number, isWanted: (step: WriteStep) => boolean): number | undefined {
    return this.#listPossibleMatches(read).findLast((index) => index < count && isWanted(this.at(index)));
  }

  /** False if the row of the step `first` keeps the values that this step gives to the fields of a key. */
  canLoseKey(first: number, key: readonly SpaceField[], count: number): boolean {
    const ofRow = this.#stepsOfSameRow.get(first);
    if (ofRow === undefined) return true;
    const withUnknownRows = this.#bySpace.get(getPresentName(this.at(first).space))?.withUnknownRows ?? [];
    return [...ofRow, ...withUnknownRows].some(
      (index) => index >= first && index < count && key.some((field) => isChangedBy(this.at(index), field)),
    );
  }

  canChangeSpace(space: Space, count: number): boolean {
    const ofSpace = this.#bySpace.get(getPresentName(space));
    if (ofSpace === undefined) return false;
    return Math.min(ofSpace.direct[0] ?? count, ofSpace.firstCascade) < count;
  }

  canChangeRelatedRows(read: Read, count: number): boolean {
    return this.listRelatedSpaces(read).some((space) => this.canChangeSpace(space, count));
  }

  /** False if the steps change neither a count or groups, nor which rows a page has, nor their order. */
  canChangeList(read: ListRead, count: number): boolean {
    if (this.canChangeRelatedRows(read, count)) return true;
    if (read.viewpoint !== undefined) return this.canChangeSpace(read.space, count);

    const ofSpace = this.#bySpace.get(getPresentName(read.space));
    if (ofSpace === undefined) return false;
    if (ofSpace.firstCascade < count) return true;

    const fields = listDecisiveFields(read);
    return this.#listPossibleMatches(read).some((index) => {
      if (index >= count) return false;
      const step = this.at(index);
      return step.kind !== 'update' || fields.some((field) => isChangedBy(step, field));
    });
  }

  /** Returns what all steps can change in the result of a read, whose rows have these ids. */
  findChangedFields(read: Read, ids: readonly Id[]): FieldSet {
    const count = this.#steps.length;
    if (read.kind !== 'row' && this.canChangeList(read, count)) return 'all';

    const changed = new Set<number>();
    for (const id of ids) {
      const choice = this.chooseForRow(read.space, id, count) ?? [];
      if (choice === 'all') return 'all';
      for (const step of choice.map((index) => this.at(index))) {
        if (step.kind !== 'update') return 'all';
        for (const field of step.space.fields) if (isChangedBy(step, field)) changed.add(field.index);
      }
    }
    return changed;
  }

  /** Lists the spaces that the filter, the rule and the derived fields of a read reach by relations. */
  listRelatedSpaces(read: Read): readonly Space[] {
    const isPlain = read.filter === everyRow && read.rule === undefined && read.viewpoint === undefined;
    if (isPlain) return [];
    return [toDependencyFilter(read), read.rule ?? everyRow]
      .flatMap(listRelatedNames)
      .map((name) => findSpace(name, this.#spaces));
  }

  /** Lists the spaces in which a step can change rows through `on_remove`. */
  listCascadeSpaces(step: WriteStep): readonly Space[] {
    return listCascadeSpaces(step, this.#spaces);
  }

  #openSpace(space: Space): SpaceSteps {
    const name = getPresentName(space);
    return this.#bySpace.getOrInsertComputed(name, () => ({
      direct: [],
      byRow: new Map(),
      withUnknownRows: new Set(),
      firstCascade: Infinity,
      firstChanges: [],
    }));
  }
}

const listRelatedNames = (filter: RowFilter): readonly string[] =>
  listRelationFilters(filter).flatMap((related) => [
    related.space,
    ...listRelatedNames(related.filter),
    ...listRelatedNames(related.access ?? everyRow),
  ]);

/** Lists the fields by which a read filters, sorts or aggregates. */
function listDecisiveFields(read: Read): readonly SpaceField[] {
  const tested = [read.filter, read.rule ?? everyRow].flatMap((filter) =>
    listNeededFields(read.space, filter),
  );
  if (read.kind === 'page') return [...tested, ...read.order.parts];
  if (read.kind === 'groups') return [...tested, ...listGroupingFields(read.grouping)];
  return tested;
}

/** True if a step can take the value of a field away from a stored row. An upsert changes at most the spelling of its own key. */
function isChangedBy(step: WriteStep, field: SpaceField): boolean {
  if (step.kind === 'add') return false;
  if (step.kind === 'remove' || field.isSetOnUpdate) return true;
  if (step.kind === 'upsert') return field.name in step.changes && !step.by.includes(field);
  return field.name in step.changes || field.name in (step.increment ?? {});
}

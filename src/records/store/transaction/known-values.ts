import type { SpaceField } from '../../model/space.js';
import { toEqualityKey } from '../../model/values.js';
import type { Read } from '../../query/read.js';
import type { WriteStep } from '../../query/write.js';
import { compareCollated, createCoarseUnifier, portableTextPattern } from '../../values/collation.js';
import { isStoredValue, type StoredValue } from '../../values/stored-value.js';

/** The types whose values the gateway compares exactly as a node does. */
const comparableTypes: ReadonlySet<string> = new Set(['string', 'unsigned', 'integer', 'uuid', 'boolean']);

/** The code of a value that can equal any other value. */
const unknownCode = 0;

/** Tells which steps write a row that plainly fails an `eq` of a filter. Each read tests all steps, so values are compared by numeric codes. */
export class KnownValues {
  readonly #codesByKey = new Map<string, number>();
  /** For each field that a filter has tested, the codes of its values by the index of their step. */
  readonly #codesByField = new Map<SpaceField, (number | undefined)[]>();
  readonly #unifySpelling = createCoarseUnifier();
  readonly #getStep: (index: number) => WriteStep;

  constructor(getStep: (index: number) => WriteStep) {
    this.#getStep = getStep;
  }

  /** Leaves out the steps whose row fails the filter of a read before and after the step. The steps must be in the space of the read. */
  keepPossibleMatches(indexes: readonly number[], { space, filter }: Read): readonly number[] {
    let matches = indexes;
    for (const field of space.fields) {
      const wanted = filter[field.name]?.['eq'];
      if (matches.length > 0 && wanted != null && isStoredValue(wanted))
        matches = this.#keepEqual(matches, field, wanted);
    }
    return matches;
  }

  /** For a step that has got its generated id. */
  forget(index: number): void {
    for (const codes of this.#codesByField.values()) codes[index] = undefined;
  }

  #keepEqual(indexes: readonly number[], field: SpaceField, wanted: StoredValue): readonly number[] {
    const wantedCode = this.#encode(wanted, field);
    if (wantedCode === unknownCode) return indexes;

    const codes = this.#codesByField.getOrInsertComputed(field, () => []);
    return indexes.filter((index) => {
      codes[index] ??= this.#encode(findKnownValue(this.#getStep(index), field), field);
      return codes[index] === wantedCode || codes[index] === unknownCode;
    });
  }

  /** Values with different codes differ on a node too. */
  #encode(value: StoredValue, field: SpaceField): number {
    if (value === null || !comparableTypes.has(field.type)) return unknownCode;
    const exactKey = toEqualityKey(value, field);
    const key = field.collation === null ? exactKey : this.#unifySpelling(exactKey);
    if (key === null) return unknownCode;

    return this.#codesByKey.getOrInsertComputed(key, () => this.#codesByKey.size + 1);
  }
}

/** True if each node finds two values of a field equal. */
export function arePlainlyEqual(value: StoredValue, other: StoredValue, field: SpaceField): boolean {
  if (value === null || other === null) return false;
  if (value === other) return true;
  if (!comparableTypes.has(field.type)) return false;

  const key = toEqualityKey(value, field);
  const otherKey = toEqualityKey(other, field);
  const isCollatedAlike = field.collation !== null && portableTextPattern.test(key + otherKey);
  return isCollatedAlike ? compareCollated(key, otherKey) === 0 : key === otherKey;
}

/** Returns a field's value in the row of a step, or null if it is unknown. A step tells only the key of a stored row. */
function findKnownValue(step: WriteStep, field: SpaceField): StoredValue {
  if (step.kind === 'add') return step.values[field.index] ?? null;

  const keyFields = step.kind === 'upsert' ? step.by : step.space.key;
  const position = keyFields.findIndex(({ index }) => index === field.index);
  if (position < 0) return null;
  return (step.kind === 'upsert' ? step.values[field.index] : [step.id].flat()[position]) ?? null;
}

import type { SpaceField } from '../../model/space.js';
import { toEqualityKey } from '../../model/values.js';
import type { Read } from '../../query/read.js';
import type { WriteStep } from '../../query/write.js';
import { isStoredValue, type StoredValue } from '../../values/stored-value.js';

/** The types whose values the gateway compares exactly as a node does. */
const comparableTypes: ReadonlySet<string> = new Set(['string', 'unsigned', 'integer', 'uuid', 'boolean']);

/** Tells which steps write a row that plainly fails an `eq` of a filter. */
export class KnownValues {
  /** For each step that was tested, the keys of its values, by the index of their field. */
  readonly #keysByStep: ((string | null)[] | undefined)[] = [];
  readonly #getStep: (index: number) => WriteStep;

  constructor(getStep: (index: number) => WriteStep) {
    this.#getStep = getStep;
  }

  /** Returns a test for the index of a step in the space of the read. It is false if the row fails the filter before and after the step. */
  createMatcher({ space, filter }: Read): (index: number) => boolean {
    const conditions = space.fields.flatMap((field) => {
      const wanted = filter[field.name]?.['eq'];
      const key = wanted != null && isStoredValue(wanted) ? this.#toKey(wanted, field) : null;
      return key === null ? [] : [{ field, key }];
    });
    return (index) => conditions.every(({ field, key }) => (this.#findKey(index, field) ?? key) === key);
  }

  /** For a step that has got its generated id. */
  forget(index: number): void {
    this.#keysByStep[index] = undefined;
  }

  #findKey(index: number, field: SpaceField): string | null {
    const keys = this.#keysByStep[index] ?? [];
    const known = keys[field.index];
    if (known !== undefined) return known;

    const key = this.#toKey(findKnownValue(this.#getStep(index), field), field);
    keys[field.index] = key;
    this.#keysByStep[index] = keys;
    return key;
  }

  /** Values with different keys differ on a node too. Null if the gateway cannot tell. */
  #toKey(value: StoredValue, field: SpaceField): string | null {
    if (value === null || !comparableTypes.has(field.type)) return null;
    return field.collation === null ? toEqualityKey(value, field) : null;
  }
}

/** Of a stored row, only the key by which the step finds the row is known. */
function findKnownValue(step: WriteStep, field: SpaceField): StoredValue {
  if (step.kind === 'add') return step.values[field.index] ?? null;

  const keyFields = step.kind === 'upsert' ? step.by : step.space.key;
  const position = keyFields.findIndex(({ index }) => index === field.index);
  if (position < 0) return null;
  return (step.kind === 'upsert' ? step.values[field.index] : [step.id].flat()[position]) ?? null;
}

import { Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';

/** Where code gets an operand of a read: at a path of its arguments, such as `.lines.item`, or from the rows that it has read. */
export type OperandSource =
  | { readonly path: string }
  | { readonly space: Space; readonly field: SpaceField }
  | { readonly constant: string };

/** These limits keep the work for one call far below that of the reads which it saves. */
const maxListItems = 100;
const maxVisitedValues = 1_000;

/** The values that one run of code has at hand. The items of a list, and the rows of a space, share a source. */
export class OperandSources {
  readonly #args: object;
  #valuesByPath: ReadonlyMap<string, readonly string[]> | undefined;
  readonly #rowsBySpace = new Map<Space, Row[]>();

  constructor(args: object) {
    this.#args = args;
  }

  addRows(space: Space, rows: readonly Row[]): void {
    const known = this.#rowsBySpace.getOrInsertComputed(space, () => []);
    known.push(...rows.slice(0, maxListItems - known.length));
  }

  listValues(source: OperandSource): readonly string[] {
    if ('constant' in source) return [source.constant];
    if ('path' in source) return this.#collectArguments().get(source.path) ?? [];

    const values: string[] = [];
    for (const row of this.#rowsBySpace.get(source.space) ?? []) {
      const value = Row.raw(row, source.field);
      if (isOperand(value)) values.push(String(value));
    }
    return values;
  }

  /** Lists the sources that have a value: arguments, the fields of the first row of each of `spaces`, and at last the constant. */
  findSources(value: string, spaces: readonly Space[]): readonly OperandSource[] {
    const sources: OperandSource[] = [];
    for (const [path, values] of this.#collectArguments()) {
      if (values.includes(value)) sources.push({ path });
    }
    for (const space of spaces) {
      const [row] = this.#rowsBySpace.get(space) ?? [];
      for (const field of space.fields) {
        const stored = row && Row.raw(row, field);
        if (isOperand(stored) && String(stored) === value) sources.push({ space, field });
      }
    }
    return [...sources, { constant: value }];
  }

  #collectArguments(): ReadonlyMap<string, readonly string[]> {
    this.#valuesByPath ??= collectArgumentValues(this.#args);
    return this.#valuesByPath;
  }
}

const isOperand = (value: unknown): value is string | number =>
  typeof value === 'string' || typeof value === 'number';

/** Returns the paths of outer values first. */
function collectArgumentValues(args: object): ReadonlyMap<string, readonly string[]> {
  const byPath = new Map<string, string[]>();
  // The loop also visits the values that it appends.
  const queue: { path: string; value: unknown }[] = [{ path: '', value: args }];
  for (const { path, value } of queue) {
    if (isOperand(value)) {
      byPath.getOrInsertComputed(path, () => []).push(String(value));
    } else if (queue.length >= maxVisitedValues || ArrayBuffer.isView(value)) {
      continue;
    } else if (Array.isArray(value)) {
      for (const item of value.slice(0, maxListItems)) queue.push({ path, value: item });
    } else if (typeof value === 'object' && value !== null) {
      // Getters are left alone: that of a row throws for an invalid value.
      for (const name of Object.keys(value).slice(0, maxListItems))
        queue.push({ path: `${path}.${name}`, value: Object.getOwnPropertyDescriptor(value, name)?.value });
    }
  }
  return byPath;
}

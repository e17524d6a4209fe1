import { inspect } from 'node:util';
import { memoize } from '../../base/memoize.js';
import type { Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { FieldUse } from '../../records/query/field-use.js';
import type { Input } from '../../records/query/inputs.js';
import { addDerivedValues, listPlainProperties } from '../values.js';

/*
 * A plain row that reads each stored field only when the code does, so that its `FieldUse` knows which fields matter. The properties are
 * enumerable accessors of the row itself. Unlike a Proxy, such a row works with `structuredClone`, as it does with spread and JSON.
 * Each getter belongs to one row, and not to `this`, because code can copy its descriptor to any other object.
 */

/** Only the getters of a row refer to its source, so a deep freeze of the row cannot reach the source. */
class ValueSource {
  readonly #row: Row;
  readonly #use: FieldUse;
  /** The values that were read, by position. Code can change a JSON value in place, so it must get the same object again. */
  readonly #values: unknown[] = [];

  constructor(row: Row, use: FieldUse) {
    this.#row = row;
    this.#use = use;
  }

  use({ position, read }: Property): unknown {
    this.#use.isLock = false;
    if (!(position in this.#values)) this.#values[position] = read(this.#row);
    return this.#values[position];
  }
}

/** What all rows of a space share for one property. */
interface Property {
  readonly name: string;
  readonly position: number;
  readonly read: (row: Row) => unknown;
  readonly set: (value: unknown) => void;
}

/** The values that code has assigned to sealed rows, whose accessors cannot be replaced. */
const valuesOfSealedRows = new WeakMap<object, Map<string, unknown>>();

/** Returns a setter that replaces its accessor by the assigned value. */
export function createOverwritingSetter(name: string): (value: unknown) => void {
  return function overwrite(this: object, value) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  };
}

function createProperty(name: string, position: number, read: Property['read']): Property {
  const overwrite = createOverwritingSetter(name);
  return {
    name,
    position,
    read,
    set(this: object, value: unknown) {
      if (Object.isFrozen(this)) throw new TypeError(`Cannot assign to ${name} of a frozen row`);
      const isSealed = Object.getOwnPropertyDescriptor(this, name)?.configurable === false;
      if (!isSealed) return overwrite.call(this, value);

      const values = valuesOfSealedRows.getOrInsertComputed(this, () => new Map());
      values.set(name, value);
    },
  };
}

const createAccessor = (property: Property, source: ValueSource): PropertyDescriptor => ({
  configurable: true,
  enumerable: true,
  get(this: object) {
    const assigned = valuesOfSealedRows.get(this);
    return assigned?.has(property.name) ? assigned.get(property.name) : source.use(property);
  },
  set: property.set,
});

/** A method has no prototype. That of a `function` refers back to it, and a deep freeze would follow that cycle without end. */
const printing = {
  /** Lets `console.log` show values in place of accessors. */
  [inspect.custom](this: object): object {
    const entries = Object.keys(this).map((name) => {
      try {
        return [name, Reflect.get(this, name)];
      } catch (invalidValue) {
        return [name, String(invalidValue)];
      }
    });
    return Object.fromEntries(entries);
  },
};

/** Without a writable property, a sealed row would also count as frozen. */
const printer: PropertyDescriptor = { value: printing[inspect.custom], configurable: true, writable: true };

const listProperties = memoize((space: Space): readonly Property[] => {
  // A field with the name `id` replaces the id.
  const properties = new Map([['id', createProperty('id', space.fields.length, (row) => row.id)]]);
  for (const [position, { name, read }] of listPlainProperties(space).entries())
    properties.set(name, createProperty(name, position, read));
  return [...properties.values()];
});

/** Like `toPlainRow`. The `derived` fields count as used, because the code has asked for them. */
export function toObservedPlainRow(
  space: Space,
  row: Row,
  { use, derived }: { readonly use: FieldUse; readonly derived: readonly SpaceField[] },
): Input {
  use.isLock = derived.length === 0;

  const source = new ValueSource(row, use);
  const plain: Record<string, unknown> = {};
  for (const property of listProperties(space))
    Object.defineProperty(plain, property.name, createAccessor(property, source));
  Object.defineProperty(plain, inspect.custom, printer);
  return addDerivedValues(plain, row, derived);
}

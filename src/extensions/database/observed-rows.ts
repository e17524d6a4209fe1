import { inspect } from 'node:util';
import { memoize } from '../../base/memoize.js';
import type { Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { FieldUse } from '../../records/query/field-use.js';
import type { Input } from '../../records/query/inputs.js';
import { copyPlainValues, readPlainValue } from '../values.js';

/*
 * A plain row that reads each stored field only when the code does, so that its `FieldUse` knows which fields matter. The properties are
 * enumerable accessors of the row itself. Unlike a Proxy, such a row works with `structuredClone`, as it does with spread and JSON.
 */

const sourceKey = Symbol('the source of the values');

/** The state is private, so that a deep freeze of the row cannot reach it. */
class ValueSource {
  readonly #row: Row;
  readonly #use: FieldUse;
  /** The values that were read, by position. Code can change a JSON value in place, so it must get the same object again. */
  readonly #values: unknown[] = [];

  constructor(row: Row, use: FieldUse) {
    this.#row = row;
    this.#use = use;
  }

  use(position: number, read: (row: Row) => unknown): unknown {
    this.#use.isLock = false;
    if (!(position in this.#values)) this.#values[position] = read(this.#row);
    return this.#values[position];
  }

  assign(position: number, value: unknown): void {
    this.#values[position] = value;
  }
}

interface ObservedRow {
  readonly [sourceKey]: ValueSource;
}

/** Returns a setter that replaces its accessor by the assigned value. */
export function createOverwritingSetter(name: string): (value: unknown) => void {
  return function overwrite(this: object, value) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  };
}

function createAccessor(name: string, position: number, read: (row: Row) => unknown): PropertyDescriptor {
  const overwrite = createOverwritingSetter(name);
  return {
    configurable: true,
    enumerable: true,
    get(this: ObservedRow) {
      return this[sourceKey].use(position, read);
    },
    set(this: ObservedRow, value: unknown) {
      if (Object.isFrozen(this)) throw new TypeError(`Cannot assign to ${name} of a frozen row`);
      // The accessors of a sealed row cannot be replaced.
      if (Object.isSealed(this)) this[sourceKey].assign(position, value);
      else overwrite.call(this, value);
    },
  };
}

/** A method has no prototype. That of a `function` refers back to it, and a deep freeze would follow that cycle without end. */
const printing = {
  /** Lets `console.log` show values in place of accessors. */
  [inspect.custom](this: ObservedRow): object {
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

/** Returns a function that creates an object with the accessors of a space. */
const getRowFactory = memoize(({ fields }: Space): (() => Record<string, unknown>) => {
  const properties = new Map<string | symbol, PropertyDescriptor>([
    ['id', createAccessor('id', fields.length, (row) => row.id)],
    [inspect.custom, { value: printing[inspect.custom], configurable: true }],
  ]);
  for (const field of fields) {
    const name = field.graphqlName;
    properties.set(
      name,
      createAccessor(name, field.index, (row) => readPlainValue(row, field)),
    );
  }

  // Creates plain objects with a hidden class of their own. With `{}`, the different accessors for `id` in two spaces make V8 turn
  // each row into a dictionary, which takes twice as long.
  // oxlint-disable-next-line unicorn/consistent-function-scoping -- Each space needs its own constructor.
  function PlainObject(): void {}
  PlainObject.prototype = Object.prototype;
  return () => {
    const plain: Record<string, unknown> = Reflect.construct(PlainObject, []);
    properties.forEach((descriptor, name) => Object.defineProperty(plain, name, descriptor));
    return plain;
  };
});

/** Like `toPlainRow`. The `derived` fields count as used, because the code has asked for them. */
export function toObservedPlainRow(
  space: Space,
  row: Row,
  { use, derived }: { readonly use: FieldUse; readonly derived: readonly SpaceField[] },
): Input {
  use.isLock = derived.length === 0;

  const createRow = getRowFactory(space);
  const plain = createRow();
  // Without a writable property, a sealed row would also count as frozen.
  Object.defineProperty(plain, sourceKey, {
    value: new ValueSource(row, use),
    configurable: true,
    writable: true,
  });
  return copyPlainValues(plain, row, derived);
}

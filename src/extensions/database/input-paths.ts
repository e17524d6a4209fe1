import { BadInputError } from '../../base/errors.js';
import type { Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { Shape, Shapes } from '../declaration.js';

/** What a function has passed to a method of `db`. */
export interface GivenRow {
  readonly space: Space;
  readonly values: Input;
}

interface Argument {
  readonly name: string;
  readonly path: string;
  readonly value: unknown;
}

/** Names the inputs in the errors of rows as in those of arguments: docs/own-operations.md#errors. */
export class InputPaths {
  readonly #shapes: Shapes;
  readonly #args: Input;

  constructor(shapes: Shapes, args: Input) {
    this.#shapes = shapes;
    this.#args = args;
  }

  /** The argument with the name of the field; among several, the one with its value. Without one, such as `user.email`. */
  of({ space, values }: GivenRow, field: string): string {
    const named = argumentsIn(this.#shapes, this.#args, '').filter(({ name }) => name === field);
    const found = named.length === 1 ? named[0] : named.find(({ value }) => value === values[field]);
    return found?.path ?? `${space.names.one}.${field}`;
  }

  /** Calls `parse`, whose errors name fields such as `user.email`, and gives them their paths. */
  parse<T>(row: GivenRow, parse: () => T): T {
    try {
      return parse();
    } catch (error) {
      if (!(error instanceof BadInputError)) throw error;
      const pathOf = (field: string) => this.of(row, field.slice(row.space.names.one.length + 1));
      const errors = error.errors.map((each) => ({ ...each, field: pathOf(each.field) }));
      throw new BadInputError(pathOf(error.field), error.reason, errors);
    }
  }
}

const argumentsIn = (shapes: Shapes, values: object, prefix: string): Argument[] =>
  Object.entries(shapes).flatMap(([name, shape]) =>
    leavesOf(shape, { name, path: prefix + name, value: Reflect.get(values, name) }),
  );

function leavesOf(shape: Shape, argument: Argument): Argument[] {
  const { name, path, value } = argument;
  if (shape.kind === 'nullable') return leavesOf(shape.of, argument);
  if (shape.kind === 'list' && Array.isArray(value))
    return value.flatMap((item, index) =>
      leavesOf(shape.of, { name, path: `${path}[${index}]`, value: item }),
    );
  const isInput = shape.kind === 'input' && typeof value === 'object' && value !== null;
  return isInput ? argumentsIn(shape.fields, value, `${path}.`) : [argument];
}

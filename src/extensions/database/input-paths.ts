import { BadInputError } from '../../base/errors.js';
import type { Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { ShapesByName, TypeShape } from '../declaration.js';

/** The values that a custom operation has passed to a database method, such as `db.users.add`, and their space. */
export interface PassedRow {
  readonly space: Space;
  readonly values: Input;
}

/** A GraphQL argument, or a value that is nested in an argument. */
interface ArgumentValue {
  /** The last name in the path, such as `email`. */
  readonly name: string;
  /** The whole path, such as `guests[1].email`. */
  readonly path: string;
  readonly value: unknown;
}

/**
 * Finds the GraphQL argument from which a field of a row has probably come. A project's custom operation builds rows from
 * its arguments. If such a row is invalid, the error should name the argument, because the client knows only its own input.
 */
export class InputPaths {
  readonly #argumentTypes: ShapesByName;
  readonly #args: Input;

  constructor(argumentTypes: ShapesByName, args: Input) {
    this.#argumentTypes = argumentTypes;
    this.#args = args;
  }

  /**
   * Returns the path of the argument that has the name of the field. If several arguments have that name, the value must
   * match too. Without a match, returns the singular name of the space and the field, such as `user.email`.
   */
  findPath({ space, values }: PassedRow, field: string): string {
    const leaves = listObjectLeaves(this.#argumentTypes, this.#args, '');
    const candidates = leaves.filter(({ name }) => name === field);
    const match =
      candidates.length === 1 ? candidates[0] : candidates.find(({ value }) => value === values[field]);
    return match?.path ?? `${space.names.one}.${field}`;
  }

  /** Returns the result of `parse`. If that throws BadInputError, replaces paths such as `user.email` with argument paths. */
  rewriteErrorPaths<T>(row: PassedRow, parse: () => T): T {
    try {
      return parse();
    } catch (error) {
      if (!(error instanceof BadInputError)) throw error;
      // `names.one` is the singular name of the space, with which each path in the error begins.
      const rowPrefix = `${row.space.names.one}.`;
      const toArgumentPath = (rowPath: string) => this.findPath(row, rowPath.slice(rowPrefix.length));
      const fieldErrors = error.errors.map((fieldError) => ({
        ...fieldError,
        field: toArgumentPath(fieldError.field),
      }));
      throw new BadInputError(toArgumentPath(error.field), error.reason, fieldErrors);
    }
  }
}

/** Lists the innermost values of all declared properties of an object. */
function listObjectLeaves(types: ShapesByName, object: object, pathPrefix: string): ArgumentValue[] {
  return Object.entries(types).flatMap(([name, type]) =>
    listLeaves(type, { name, path: pathPrefix + name, value: Reflect.get(object, name) }),
  );
}

/** Lists the innermost values of an argument, by descending into lists and input objects. */
function listLeaves(type: TypeShape, argument: ArgumentValue): ArgumentValue[] {
  const { name, path, value } = argument;
  if (type.kind === 'nullable') return listLeaves(type.of, argument);
  if (type.kind === 'list' && Array.isArray(value)) {
    return value.flatMap((item, index) =>
      listLeaves(type.of, { name, path: `${path}[${index}]`, value: item }),
    );
  }
  if (type.kind === 'input' && typeof value === 'object' && value !== null) {
    return listObjectLeaves(type.fields, value, `${path}.`);
  }
  return [argument];
}

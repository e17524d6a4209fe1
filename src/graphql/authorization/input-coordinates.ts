import {
  getNamedType,
  isEnumType,
  isInputObjectType,
  Kind,
  type GraphQLInputType,
  type ValueNode,
} from 'graphql';
import { hasDefault, type InputWithDefault } from '../execution/default-values.js';

/** Relations can link the inputs of hundreds of spaces. Building them all would cost more than checking each request. */
const maxReachedTypes = 100;

/**
 * Lists the schema coordinates (`Input.field`, `Enum.VALUE`) in the arguments of one operation, so that their
 * permissions can be checked. An instance visits each object, literal and type only once: filters are recursive, and
 * a document can use one large variable thousands of times.
 */
export class InputCoordinates {
  readonly #visited = new Set<unknown>();
  #reachedTypeCount = 0;

  /** False if `listPossible` has left out coordinates, because the arguments can contain too many types. */
  get isComplete(): boolean {
    return this.#reachedTypeCount <= maxReachedTypes;
  }

  /** Yields the coordinates that a coerced value uses. An explicit null has its own coordinate, `Input.field: null`. */
  *listUsed(value: unknown, inputType: GraphQLInputType): Generator<string> {
    if (value == null) return;

    const type = getNamedType(inputType);
    if (!isEnumType(type) && !isInputObjectType(type)) return;

    if (typeof value === 'object') {
      if (this.#visited.has(value)) return;
      this.#visited.add(value);
    }

    if (Array.isArray(value)) {
      for (const item of value) yield* this.listUsed(item, type);
    } else if (isEnumType(type)) {
      yield `${type.name}.${String(type.coerceOutputValue(value))}`;
    } else {
      for (const [name, fieldValue] of Object.entries(value)) {
        const field = type.getFields()[name];
        if (field === undefined || fieldValue === undefined) continue;

        const coordinate = `${type.name}.${name}`;
        yield fieldValue === null ? `${coordinate}: null` : coordinate;
        yield* this.listUsed(fieldValue, field.type);
      }
    }
  }

  /**
   * Yields the coordinates that an argument or an input field could use, whatever the variables are. `node` is its
   * value in the document, or undefined if the document omits it.
   */
  *listPossible(node: ValueNode | undefined, input: InputWithDefault): Generator<string> {
    const type = getNamedType(input.type);
    if (node === undefined) {
      if (hasDefault(input)) yield* this.#listReachable(type);
      return;
    }

    if (this.#visited.has(node)) return;
    this.#visited.add(node);

    if (node.kind === Kind.LIST) {
      for (const item of node.values) yield* this.listPossible(item, input);
    } else if (node.kind === Kind.OBJECT && isInputObjectType(type)) {
      for (const field of Object.values(type.getFields())) {
        const fieldNode = node.fields.find(({ name }) => name.value === field.name);
        if (fieldNode === undefined && !hasDefault(field)) continue;

        yield `${type.name}.${field.name}`;
        yield* this.listPossible(fieldNode?.value, field);
      }
    } else {
      // A variable or a simple literal counts as any value of its type.
      yield* this.#listReachable(type);
    }
  }

  /**
   * Yields every coordinate of a type and of the types that it contains. Uses a queue instead of recursion, because
   * filters on relations can form a chain through the whole schema.
   */
  *#listReachable(startType: GraphQLInputType): Generator<string> {
    const queue = [getNamedType(startType)];
    for (const type of queue) {
      if (this.#visited.has(type)) continue;
      this.#visited.add(type);
      this.#reachedTypeCount += 1;
      if (!this.isComplete) return;

      if (isEnumType(type)) {
        for (const { name } of type.getValues()) yield `${type.name}.${name}`;
      } else if (isInputObjectType(type)) {
        for (const field of Object.values(type.getFields())) {
          yield `${type.name}.${field.name}`;
          queue.push(getNamedType(field.type));
        }
      }
    }
  }
}

import {
  getNamedType,
  isEnumType,
  isInputObjectType,
  Kind,
  type GraphQLInputField,
  type GraphQLInputType,
  type ValueNode,
} from 'graphql';

/**
 * Finds the input fields and enum values in the arguments of one operation. Visits each object, literal and type only once: filters are
 * recursive, and a document can use one large variable thousands of times.
 */
export class InputCoordinates {
  readonly #visited = new Set<unknown>();

  /** Those of a coerced value. */
  *inValue(value: unknown, wrapped: GraphQLInputType): Generator<string> {
    const type = getNamedType(wrapped);
    if (value == null || !(isEnumType(type) || isInputObjectType(type))) return;
    if (typeof value === 'object' && !this.#isNew(value)) return;
    if (Array.isArray(value)) {
      for (const item of value) yield* this.inValue(item, type);
    } else if (isEnumType(type)) {
      yield `${type.name}.${String(type.serialize(value))}`;
    } else {
      for (const [name, member] of Object.entries(value)) {
        const field = type.getFields()[name];
        if (field === undefined || member === undefined) continue;
        yield `${type.name}.${name}${member === null ? ': null' : ''}`;
        yield* this.inValue(member, field.type);
      }
    }
  }

  /** Those that an argument or an input field can have with any variables. `node` is undefined if the document omits it. */
  *possibleIn(
    node: ValueNode | undefined,
    input: Pick<GraphQLInputField, 'type' | 'defaultValue'>,
  ): Generator<string> {
    if (node !== undefined && !this.#isNew(node)) return;
    const type = getNamedType(input.type);
    if (node?.kind === Kind.LIST) {
      for (const item of node.values) yield* this.possibleIn(item, input);
    } else if (node?.kind === Kind.OBJECT && isInputObjectType(type)) {
      for (const field of Object.values(type.getFields())) {
        const given = node.fields.find(({ name }) => name.value === field.name);
        if (given === undefined && field.defaultValue === undefined) continue;
        yield `${type.name}.${field.name}`;
        yield* this.possibleIn(given?.value, field);
      }
    } else if (node !== undefined || input.defaultValue !== undefined) {
      yield* this.#inType(type);
    }
  }

  /** Not recursive: relations can lead through all spaces. */
  *#inType(first: GraphQLInputType): Generator<string> {
    const queue = [getNamedType(first)];
    for (const type of queue) {
      if (!this.#isNew(type)) continue;
      if (isEnumType(type)) for (const { name } of type.getValues()) yield `${type.name}.${name}`;
      for (const field of isInputObjectType(type) ? Object.values(type.getFields()) : []) {
        yield `${type.name}.${field.name}`;
        queue.push(getNamedType(field.type));
      }
    }
  }

  #isNew(item: unknown): boolean {
    if (this.#visited.has(item)) return false;
    this.#visited.add(item);
    return true;
  }
}

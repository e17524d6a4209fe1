import { GraphQLList, GraphQLNonNull, type GraphQLSchema } from 'graphql';
import type { SlicedWork } from '../../base/slices.js';
import type { FieldPlan, OperationPlan, SelectionPlan, ValuePlan } from '../execution/plan.js';
import { isIterable, serializeLeaf } from '../execution/values.js';

type Data = Record<string, unknown>;

/** The data of an introspection response. */
export interface BuiltData {
  readonly data: Data;
  /** The exact number of values in the response, or Infinity if the work stopped at the limit. `data` is then incomplete. */
  readonly size: number;
}

/** Executes an operation that selects only `__schema`, `__type` and `__typename`. Stops after `maxVisits` resolved fields. */
export function buildIntrospectionData(plan: OperationPlan, maxVisits: number): SlicedWork<BuiltData> {
  return new ResponseBuilder(plan.schema, maxVisits).buildObject(plan.root, undefined);
}

/**
 * Builds each selection once for each schema object, and uses that part wherever the response repeats it. So the work is
 * small even if the serialized response would be huge.
 */
class ResponseBuilder {
  readonly #info: { readonly schema: GraphQLSchema };
  readonly #maxVisits: number;
  #visits = 0;
  /** The values of the response so far. A repeated part counts each time. */
  #size = 0;
  readonly #parts = new Map<SelectionPlan, Map<unknown, BuiltData>>();

  constructor(schema: GraphQLSchema, maxVisits: number) {
    this.#info = { schema };
    this.#maxVisits = maxVisits;
  }

  *buildObject(selection: SelectionPlan, source: unknown): SlicedWork<BuiltData> {
    const sizeBefore = this.#size;
    const data: Data = {};
    for (const field of selection.fields) {
      this.#visits += 1;
      if (this.#visits > this.#maxVisits) this.#size = Infinity;
      if (this.#size === Infinity) return { data, size: Infinity };

      if ('typeName' in field) {
        this.#size += 1;
        data[field.key] = field.typeName;
        continue;
      }

      const value = this.#resolve(field, source);
      const shape = unwrap(field.shape);
      // Most values are leaves, for which a generator would be too slow.
      if (value == null || shape.kind === 'leaf') data[field.key] = this.#buildLeaf(shape, value);
      else data[field.key] = yield* this.#buildValue(shape, value);
    }
    return { data, size: this.#size - sizeBefore };
  }

  *#buildValue(shape: ValuePlan, value: unknown): SlicedWork<unknown> {
    if (shape.kind === 'object') return yield* this.#reuseOrBuild(shape.selection, value);
    if (shape.kind !== 'list' || !isIterable(value)) return this.#buildLeaf(shape, value);

    const items: unknown[] = [];
    for (const item of value) {
      items.push(yield* this.#buildValue(unwrap(shape.item), item));
      if (this.#size === Infinity) break;
      yield;
    }
    return items;
  }

  *#reuseOrBuild(selection: SelectionPlan, source: unknown): SlicedWork<Data> {
    this.#size += 1;
    // Only types are reached on several paths: a field or an argument belongs to one type.
    if (selection.type.name !== '__Type') return (yield* this.buildObject(selection, source)).data;

    const key = toTypeKey(source);
    const partsByType = this.#parts.get(selection) ?? new Map<unknown, BuiltData>();
    const known = partsByType.get(key);
    if (known !== undefined) {
      this.#size += known.size;
      return known.data;
    }

    const part = yield* this.buildObject(selection, source);
    this.#parts.set(selection, partsByType.set(key, part));
    return part.data;
  }

  #buildLeaf(shape: ValuePlan, value: unknown): unknown {
    this.#size += 1;
    return value != null && shape.kind === 'leaf' ? serializeLeaf(shape.type, value) : null;
  }

  /** Calls a resolver of introspection. These resolvers need no context, and read only `schema` from their `info`. */
  #resolve({ resolve, coerceArguments }: FieldPlan, source: unknown): unknown {
    if (resolve === null) return null;

    const context = null;
    return Reflect.apply(resolve, undefined, [source, coerceArguments(noVariables), context, this.#info]);
  }
}

const noVariables = { sources: {}, coerced: {} };

/** Each field has its own object for a type such as `[String!]`, so such a type is identified by its text. */
function toTypeKey(type: unknown): unknown {
  const isWrapped = type instanceof GraphQLNonNull || type instanceof GraphQLList;
  return isWrapped ? type.toString() : type;
}

const unwrap = (shape: ValuePlan): ValuePlan => (shape.kind === 'nonNull' ? shape.of : shape);

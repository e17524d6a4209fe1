import {
  GraphQLError,
  locatedError,
  OperationTypeNode,
  responsePathAsArray,
  type ExecutionResult,
  type GraphQLResolveInfo,
} from 'graphql';
import type { InputValues } from './inputs.js';
import type { FieldPlan, OperationPlan, PlainLeaf, SelectionPlan, Shape } from './plan.js';
import { isIterable, isRecord, isThenable, plainValue, serialize } from './values.js';

type Path = GraphQLResolveInfo['path'];
type MaybePromise<T> = T | Promise<T>;
type Data = Record<string, unknown>;

interface ExecutionInput {
  readonly contextValue: unknown;
  readonly variableValues: InputValues | null | undefined;
  /** The event of a subscription. */
  readonly rootValue?: unknown;
  /** True if errors must not reveal other names of the schema. */
  readonly hideSuggestions?: boolean | null | undefined;
}

/**
 * ExecuteRequest() of the GraphQL specification (October 2021, 6.1), with the results and errors of graphql-js; a test compares
 * the two. Never throws or rejects. Returns a promise only if a resolver does.
 */
export function executePlan(plan: OperationPlan, input: ExecutionInput): MaybePromise<ExecutionResult> {
  const { coerced, errors } = plan.variablesOf(input.variableValues ?? {}, {
    hideSuggestions: input.hideSuggestions === true,
  });
  return coerced === undefined ? { errors } : new Execution(plan, input, coerced).run();
}

class Execution {
  readonly plan: OperationPlan;
  readonly variables: InputValues;
  readonly context: unknown;
  readonly rootValue: unknown;
  /** The result of `isPermitted` for the last field: in a list, the next rows have the same field. */
  #checkedField: FieldPlan | null = null;
  #isPermitted = false;
  readonly #errors: GraphQLError[] = [];

  constructor(plan: OperationPlan, { contextValue, rootValue }: ExecutionInput, variables: InputValues) {
    this.plan = plan;
    this.variables = variables;
    this.context = contextValue;
    this.rootValue = rootValue;
  }

  run(): MaybePromise<ExecutionResult> {
    const { root, operation } = this.plan;
    const fail = (error: unknown): ExecutionResult => {
      this.#errors.push(error instanceof GraphQLError ? error : locatedError(error, undefined));
      return this.#result(null);
    };
    try {
      const isMutation = operation.operation === OperationTypeNode.MUTATION;
      const data = isMutation ? this.#serially(root) : this.#concurrently(root, this.rootValue, undefined);
      return data instanceof Promise
        ? data.then((settled) => this.#result(settled), fail)
        : this.#result(data);
    } catch (error) {
      return fail(error);
    }
  }

  #result(data: Data | null): ExecutionResult {
    return this.#errors.length === 0 ? { data } : { errors: this.#errors, data };
  }

  /** Fields of a mutation run one after the other. */
  async #serially({ fields }: SelectionPlan): Promise<Data> {
    const data: Data = {};
    for (const field of fields) {
      data[field.key] = 'typeName' in field ? field.typeName : await this.#field(field, undefined, undefined);
    }
    return data;
  }

  /** Fields of an object run concurrently. Throws, or rejects with, the error that makes the object null. */
  #concurrently({ fields }: SelectionPlan, source: unknown, path: Path | undefined): MaybePromise<Data> {
    const data: Data = {};
    let pending: Pending[] | null = null;
    const isObject = isRecord(source);
    try {
      for (const field of fields) {
        const { key } = field;
        if ('typeName' in field) {
          data[key] = field.typeName;
          continue;
        }
        const { plainLeaf } = field;
        const value =
          isObject && plainLeaf !== null && (field.resolve === null || this.#isReadable(field))
            ? this.#property(plainLeaf, field, source, path)
            : this.#field(field, source, path);
        // Promises are assigned too, so that keys have the order of the selection.
        data[key] = value;
        if (value instanceof Promise) (pending ??= []).push({ key, value });
      }
    } catch (error) {
      if (pending === null) throw error;
      // As graphql-js: rejects when all resolvers have settled.
      return Promise.allSettled(pending.map(({ value }) => value)).then(() => {
        throw error;
      });
    }
    return pending === null ? data : whenSettled(data, pending);
  }

  /** The fast path for leaves that are properties of their source. */
  #property(
    leaf: PlainLeaf,
    field: FieldPlan,
    source: Data,
    parent: Path | undefined,
  ): MaybePromise<unknown> {
    const found = field.read === null ? source[field.name] : field.read(source);
    const plain = plainValue(leaf, found);
    if (plain !== undefined) return plain;
    // Read once: a getter can return a new promise each time, and the rejection of the first would be unhandled.
    return field.resolve === null && typeof found !== 'function'
      ? this.#completeOrNull(field.shape, found, field, parent, field.key)
      : this.#field(field, source, parent);
  }

  #isReadable(field: FieldPlan): boolean {
    if (field !== this.#checkedField) {
      this.#checkedField = field;
      this.#isPermitted = field.isPermitted(this.context);
    }
    return this.#isPermitted;
  }

  #field(field: FieldPlan, source: unknown, parent: Path | undefined): MaybePromise<unknown> {
    const { shape, key } = field;
    try {
      const value = this.#resolve(field, source, parent);
      return this.#completeOrNull(shape, value, field, parent, key);
    } catch (error) {
      return this.#fail(error, shape, field, parent, key);
    }
  }

  /** Calls the resolver, or reads the property of the source and calls it if it is a function. */
  #resolve(field: FieldPlan, source: unknown, parent: Path | undefined): unknown {
    const { resolve, read, name } = field;
    if (resolve === null) {
      if (read !== null && isRecord(source)) return read(source);
      const value: unknown = isRecord(source) ? source[name] : undefined;
      if (typeof value !== 'function') return value;
      return value.call(
        source,
        field.argumentsOf(this.variables),
        this.context,
        new Info(this, field, parent),
      );
    }
    return resolve(source, field.argumentsOf(this.variables), this.context, new Info(this, field, parent));
  }

  /** Completes a value. An error makes it null; if it is not nullable, throws, or rejects with, the error. */
  #completeOrNull(
    shape: Shape,
    value: unknown,
    field: FieldPlan,
    parent: Path | undefined,
    key: string | number,
  ): MaybePromise<unknown> {
    try {
      if (isThenable(value)) {
        return Promise.resolve(value).then(
          (settled) => this.#completeOrNull(shape, settled, field, parent, key),
          (error: unknown) => this.#fail(error, shape, field, parent, key),
        );
      }
      const completed = this.#complete(shape, value, field, parent, key);
      return completed instanceof Promise
        ? completed.then(undefined, (error: unknown) => this.#fail(error, shape, field, parent, key))
        : completed;
    } catch (error) {
      return this.#fail(error, shape, field, parent, key);
    }
  }

  #fail(
    error: unknown,
    shape: Shape,
    field: FieldPlan,
    parent: Path | undefined,
    key: string | number,
  ): null {
    const located = locatedError(error, field.nodes, responsePathAsArray(pathOf(field, parent, key)));
    if (shape.kind === 'nonNull') throw located;
    this.#errors.push(located);
    return null;
  }

  #complete(
    shape: Shape,
    value: unknown,
    field: FieldPlan,
    parent: Path | undefined,
    key: string | number,
  ): MaybePromise<unknown> {
    if (value instanceof Error) throw value;
    if (shape.kind === 'nonNull') {
      if (value == null) throw nullError(field);
      const completed = this.#complete(shape.of, value, field, parent, key);
      if (completed instanceof Promise) {
        return completed.then((settled) => {
          if (settled === null) throw nullError(field);
          return settled;
        });
      }
      if (completed === null) throw nullError(field);
      return completed;
    }
    if (value == null) return null;
    switch (shape.kind) {
      case 'leaf':
        return serialize(shape.type, value);
      case 'list':
        return this.#list(shape.item, value, field, pathOf(field, parent, key));
      case 'object':
        return this.#concurrently(shape.selection, value, pathOf(field, parent, key));
      default:
        return shape satisfies never;
    }
  }

  #list(shape: Shape, value: unknown, field: FieldPlan, path: Path): MaybePromise<unknown[]> {
    if (!isIterable(value)) {
      const coordinate = `${field.parentType.name}.${field.name}`;
      throw new GraphQLError(`Expected Iterable, but did not find one for field "${coordinate}".`);
    }
    const items: unknown[] = [];
    let isPending = false;
    try {
      for (const item of value) {
        const completed = this.#completeOrNull(shape, item, field, path, items.length);
        isPending ||= completed instanceof Promise;
        items.push(completed);
      }
    } catch (error) {
      // Handles rejections of the other items.
      if (isPending) void Promise.allSettled(items);
      throw error;
    }
    return isPending ? Promise.all(items) : items;
  }
}

interface Pending {
  readonly key: string;
  readonly value: Promise<unknown>;
}

/** As Promise.all(), with fewer promises: assigns each value to its key. */
function whenSettled(data: Data, pending: readonly Pending[]): Promise<Data> {
  return new Promise((resolve, reject) => {
    let remaining = pending.length;
    const put = (key: string) => (value: unknown) => {
      data[key] = value;
      remaining -= 1;
      if (remaining === 0) resolve(data);
    };
    for (const { key, value } of pending) value.then(put(key), reject);
  });
}

/** Computes its properties lazily: most resolvers use none. */
class Info implements GraphQLResolveInfo {
  readonly #execution: Execution;
  readonly #field: FieldPlan;
  readonly #parent: Path | undefined;

  constructor(execution: Execution, field: FieldPlan, parent: Path | undefined) {
    this.#execution = execution;
    this.#field = field;
    this.#parent = parent;
  }

  get fieldName() {
    return this.#field.name;
  }
  get fieldNodes() {
    return this.#field.nodes;
  }
  get returnType() {
    return this.#field.field.type;
  }
  get parentType() {
    return this.#field.parentType;
  }
  get path() {
    return pathOf(this.#field, this.#parent, this.#field.key);
  }
  get schema() {
    return this.#execution.plan.schema;
  }
  get fragments() {
    return this.#execution.plan.fragments;
  }
  get rootValue() {
    return this.#execution.rootValue;
  }
  get operation() {
    return this.#execution.plan.operation;
  }
  get variableValues() {
    return this.#execution.variables;
  }
}

function pathOf({ parentType }: FieldPlan, prev: Path | undefined, key: string | number): Path {
  return { prev, key, typename: typeof key === 'string' ? parentType.name : undefined };
}

const nullError = ({ parentType, name }: FieldPlan): Error =>
  new Error(`Cannot return null for non-nullable field ${parentType.name}.${name}.`);

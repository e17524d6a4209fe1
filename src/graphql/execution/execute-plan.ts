import {
  GraphQLError,
  locatedError,
  OperationTypeNode,
  type ExecutionResult,
  type VariableValues,
} from 'graphql';
import { asObject } from '../../base/json.js';
import { findPreview } from '../../base/previews.js';
import { createNullError, locateError } from './field-errors.js';
import type { InputValues } from './inputs.js';
import { HeldValue, PendingContainer, PendingValue } from './pending-value.js';
import type { FieldPlan, OperationPlan, PlainLeaf, SelectionPlan, ValuePlan } from './plan.js';
import { extendResponsePath, LazyResolveInfo, type ResponsePath } from './resolve-info.js';
import { isIterable, isRecord, isThenable, serializePlainLeaf, serializeLeaf } from './values.js';

/*
 * Executes a plan: the tree of an operation's fields with their resolvers and types, which plan.ts computes once. To
 * "complete" a value means, as in the GraphQL specification, to turn a resolved value into its part of the response;
 * `shape` describes the type that it must have. A field with `typeName` is `__typename`. A completed value is a
 * `PendingValue` while it waits for a resolver.
 *
 * This code runs for every value of every row. To avoid allocations, it stays synchronous where it can, and passes a
 * position as `parent` (the parent's path) and `key` (a response key or a list index) instead of a new path object.
 */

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
  const { variableValues, errors } = plan.coerceVariables(input.variableValues ?? {}, {
    hideSuggestions: input.hideSuggestions === true,
  });
  return errors === undefined ? new Execution(plan, input, variableValues).run() : { errors };
}

/**
 * Child fields that are executed while their object is still a promise, so that their reads share a call with the read of the object.
 * Their source is a preview: the part of the object that is known in advance, such as the id of a row (base/previews.ts).
 */
interface EarlyFields {
  readonly selection: SelectionPlan;
  readonly path: ResponsePath;
  /** The value of each field of `selection.earlyFields`. */
  readonly values: ReadonlyMap<FieldPlan, HeldValue>;
  /** A separate execution that holds back the errors of these fields: they must be dropped if the object turns out to be null. */
  readonly execution: Execution;
}

/** The state of one execution of a plan. */
class Execution {
  readonly plan: OperationPlan;
  readonly variables: VariableValues;
  readonly context: unknown;
  readonly rootValue: unknown;
  /** Caches the last permission check, because the next rows of a list have the same field. */
  #lastCheckedField: FieldPlan | null = null;
  #isLastFieldPermitted = false;
  readonly #errors: GraphQLError[] = [];
  /** The execution to which errors are forwarded. Set only in the separate execution of early fields, once their object exists. */
  #owner: Execution | null = null;
  readonly #recordError = (error: unknown): void => {
    if (this.#owner !== null) this.#owner.#recordError(error);
    else this.#errors.push(error instanceof GraphQLError ? error : locatedError(error, undefined));
  };

  constructor(
    plan: OperationPlan,
    { contextValue, rootValue }: Omit<ExecutionInput, 'variableValues'>,
    variables: VariableValues,
  ) {
    this.plan = plan;
    this.variables = variables;
    this.context = contextValue;
    this.rootValue = rootValue;
  }

  run(): MaybePromise<ExecutionResult> {
    const { root, operation } = this.plan;

    const fail = (error: unknown): ExecutionResult => {
      this.#recordError(error);
      return this.#buildResult(null);
    };
    try {
      const isMutation = operation.operation === OperationTypeNode.MUTATION;
      const data = isMutation ? this.#executeSerially(root) : this.#executeRoot(root);

      return data instanceof Promise
        ? data.then((settled) => this.#buildResult(settled), fail)
        : this.#buildResult(data);
    } catch (error) {
      return fail(error);
    }
  }

  #buildResult(data: Data | null): ExecutionResult {
    return this.#errors.length === 0 ? { data } : { errors: this.#errors, data };
  }

  #executeRoot(root: SelectionPlan): MaybePromise<Data> {
    const data = this.#executeConcurrently(root, this.rootValue, undefined);
    return data instanceof PendingValue ? data.toPromise().then(asObject) : data;
  }

  /** Executes the root fields of a mutation one after the other. */
  async #executeSerially({ fields }: SelectionPlan): Promise<Data> {
    const data: Data = {};
    for (const field of fields) {
      const value = 'typeName' in field ? field.typeName : this.#executeField(field, undefined, undefined);
      data[field.key] = value instanceof PendingValue ? await value.toPromise() : value;
    }
    return data;
  }

  /** Executes the fields of an object concurrently. Throws, or rejects with, the error that makes the object null. */
  #executeConcurrently(
    { fields }: SelectionPlan,
    source: unknown,
    path: ResponsePath | undefined,
    earlyValues?: EarlyFields['values'],
  ): Data | PendingValue {
    const data: Data = {};
    let pending: PendingContainer | null = null;
    const isObject = isRecord(source);
    try {
      for (const field of fields) {
        const { key } = field;
        if ('typeName' in field) {
          data[key] = field.typeName;
          continue;
        }

        const { plainLeaf } = field;
        const canReadDirectly = isObject && plainLeaf !== null && this.#maySkipResolver(field);
        const early = earlyValues?.get(field);
        let value: unknown;
        if (early !== undefined) value = early.value;
        else if (canReadDirectly) value = this.#readLeaf(plainLeaf, field, source, path);
        else value = this.#executeField(field, source, path);

        // Pending values are assigned too, so that keys have the order of the selection.
        data[key] = value;
        if (value instanceof PendingValue) {
          pending ??= new PendingContainer(data);
          pending.waitFor(key, value);
        }
      }
    } catch (error) {
      if (pending === null) throw error;
      // Like graphql-js, reject only after the resolvers that were already started have settled.
      pending.rejectWhenSettled(error);
    }
    return pending ?? data;
  }

  /** The fast path for a built-in scalar that is a property of its source. */
  #readLeaf(leaf: PlainLeaf, field: FieldPlan, source: Data, parent: ResponsePath | undefined): unknown {
    const value = field.read === null ? source[field.name] : field.read(source);
    const serialized = serializePlainLeaf(leaf, value);
    if (serialized !== undefined) return serialized;

    // Another value, such as null or a promise, takes the general path. As in graphql-js, a function is called.
    const needsCall = field.resolve !== null || typeof value === 'function';
    if (needsCall) return this.#executeField(field, source, parent);

    // The property is not read again: a getter can return a new promise each time, and the rejection of the first
    // promise would be unhandled.
    return this.#completeOrNull(field.shape, value, field, parent, field.key);
  }

  /** True if the field has no resolver, or if its resolver only checks permissions that the caller has. */
  #maySkipResolver(field: FieldPlan): boolean {
    if (field.resolve === null) return true;

    if (field !== this.#lastCheckedField) {
      this.#lastCheckedField = field;
      this.#isLastFieldPermitted = field.isPermitted(this.context);
    }
    return this.#isLastFieldPermitted;
  }

  #executeField(field: FieldPlan, source: unknown, parent: ResponsePath | undefined): unknown {
    const { shape, key } = field;
    try {
      const value = this.#resolve(field, source, parent);
      return this.#completeOrNull(shape, value, field, parent, key);
    } catch (error) {
      return this.#recordOrPropagate(error, shape, field, parent, key);
    }
  }

  /** Calls the resolver, or reads the property of the source and calls it if it is a function. */
  #resolve(field: FieldPlan, source: unknown, parent: ResponsePath | undefined): unknown {
    const { resolve, read, name } = field;
    if (resolve !== null) {
      const args = field.coerceArguments(this.variables);
      return resolve(source, args, this.context, new LazyResolveInfo(this, field, parent));
    }

    if (!isRecord(source)) return undefined;
    if (read !== null) return read(source);

    const property = source[name];
    if (typeof property !== 'function') return property;

    const args = field.coerceArguments(this.variables);
    return property.call(source, args, this.context, new LazyResolveInfo(this, field, parent));
  }

  /**
   * Completes a value or a promise of a value. After an error, a nullable value is null; a non-null value throws or
   * rejects.
   */
  #completeOrNull(
    shape: ValuePlan,
    value: unknown,
    field: FieldPlan,
    parent: ResponsePath | undefined,
    key: string | number,
  ): unknown {
    try {
      if (isThenable(value)) return this.#completeLater(shape, value, field, parent, key);

      const completed = this.#complete(shape, value, field, parent, key);
      // A pending object or list can still fail through a member, whose error already has its path. A nullable value then records
      // that error and becomes null. A non-null value needs no handler: it passes the error on to its parent.
      if (completed instanceof PendingValue && shape.kind !== 'nonNull')
        completed.onError = this.#recordError;
      return completed;
    } catch (error) {
      return this.#recordOrPropagate(error, shape, field, parent, key);
    }
  }

  #completeLater(
    shape: ValuePlan,
    promise: PromiseLike<unknown>,
    field: FieldPlan,
    parent: ResponsePath | undefined,
    key: string | number,
  ): PendingValue {
    const pending = new PendingValue();
    if (shape.kind !== 'nonNull') pending.onError = this.#recordError;

    let early: EarlyFields | null = null;
    if (shape.kind === 'object' && shape.selection.earlyFields.length > 0)
      early = this.#beginEarlyFields(
        shape.selection,
        findPreview(promise),
        extendResponsePath(field, parent, key),
      );

    const fail = (error: unknown): void => pending.reject(locateError(error, field, parent, key));
    const complete = (value: unknown): void => {
      try {
        if (early !== null && value != null) pending.resolve(this.#completeWithEarlyFields(value, early));
        else pending.resolve(this.#complete(shape, value, field, parent, key));
      } catch (error) {
        fail(error);
      }
    };
    Promise.resolve(promise).then(complete, fail);
    return pending;
  }

  #beginEarlyFields(selection: SelectionPlan, preview: unknown, path: ResponsePath): EarlyFields | null {
    if (preview === undefined) return null;
    const input = { contextValue: this.context, rootValue: this.rootValue };
    const execution = new Execution(this.plan, input, this.variables);
    const values = new Map<FieldPlan, HeldValue>();
    for (const field of selection.earlyFields)
      values.set(field, new HeldValue(execution.#executeField(field, preview, path)));
    return { selection, path, values, execution };
  }

  #completeWithEarlyFields(source: unknown, { selection, path, values, execution }: EarlyFields): unknown {
    execution.#owner = this;
    for (const error of execution.#errors) this.#recordError(error);
    return this.#executeConcurrently(selection, source, path, values);
  }

  /** Records the error of a nullable value, and returns null. For a non-null value, throws the error to the parent. */
  #recordOrPropagate(
    error: unknown,
    shape: ValuePlan,
    field: FieldPlan,
    parent: ResponsePath | undefined,
    key: string | number,
  ): null {
    const located = locateError(error, field, parent, key);
    if (shape.kind === 'nonNull') throw located;

    this.#recordError(located);
    return null;
  }

  /** CompleteValue() of the specification. `value` must not be a promise. */
  #complete(
    shape: ValuePlan,
    value: unknown,
    field: FieldPlan,
    parent: ResponsePath | undefined,
    key: string | number,
  ): unknown {
    if (value instanceof Error) throw value;

    if (shape.kind === 'nonNull') {
      if (value == null) throw createNullError(field);
      return this.#complete(shape.of, value, field, parent, key);
    }

    if (value == null) return null;
    switch (shape.kind) {
      case 'leaf':
        return serializeLeaf(shape.type, value);
      case 'list':
        return this.#completeList(shape.item, value, field, extendResponsePath(field, parent, key));
      case 'object':
        return this.#executeConcurrently(shape.selection, value, extendResponsePath(field, parent, key));
      default:
        return shape satisfies never;
    }
  }

  #completeList(
    shape: ValuePlan,
    value: unknown,
    field: FieldPlan,
    path: ResponsePath,
  ): unknown[] | PendingValue {
    if (!isIterable(value)) {
      const coordinate = `${field.parentType.name}.${field.name}`;
      throw new GraphQLError(`Expected Iterable, but did not find one for field "${coordinate}".`);
    }

    const items: unknown[] = [];
    let pending: PendingContainer | null = null;
    for (const item of value) {
      const completed = this.#completeOrNull(shape, item, field, path, items.length);
      if (completed instanceof PendingValue) {
        pending ??= new PendingContainer(items);
        pending.waitFor(items.length, completed);
      }
      items.push(completed);
    }
    return pending ?? items;
  }
}

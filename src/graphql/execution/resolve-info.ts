import type { GraphQLResolveInfo, GraphQLResolveInfoHelpers, VariableValues } from 'graphql';
import type { FieldPlan, OperationPlan } from './plan.js';

/** The position of a value in the response, as a linked list that leads back to the root. */
export type ResponsePath = GraphQLResolveInfo['path'];

/** Returns the path of a child. `prev` is undefined at the root; `key` is a response key or a list index. */
export function extendResponsePath(
  { parentType }: FieldPlan,
  prev: ResponsePath | undefined,
  key: string | number,
): ResponsePath {
  return { prev, key, typename: typeof key === 'string' ? parentType.name : undefined };
}

/** What all fields of one execution have in common. */
interface Execution {
  readonly plan: OperationPlan;
  readonly variables: VariableValues;
  readonly rootValue: unknown;
}

/** The gateway has no hook that waits for tracked work, so tracking only keeps a rejection from being unhandled. */
const asyncHelpers: GraphQLResolveInfoHelpers = {
  promiseAll: (values) => Promise.all(values),
  track: (values) => void Promise.allSettled(values),
};

const getAsyncHelpers = () => asyncHelpers;

/** The resolvers of the gateway take their signal from the context. */
const getAbortSignal = () => undefined;

/** The argument `info` of a resolver. Its properties are computed on access, because most resolvers never read them. */
export class LazyResolveInfo implements GraphQLResolveInfo {
  readonly #execution: Execution;
  readonly #field: FieldPlan;
  readonly #parentPath: ResponsePath | undefined;

  constructor(execution: Execution, field: FieldPlan, parentPath: ResponsePath | undefined) {
    this.#execution = execution;
    this.#field = field;
    this.#parentPath = parentPath;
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
    return extendResponsePath(this.#field, this.#parentPath, this.#field.key);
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
  get getAbortSignal() {
    return getAbortSignal;
  }
  get getAsyncHelpers() {
    return getAsyncHelpers;
  }
}

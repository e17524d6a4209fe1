import {
  getIntrospectionQuery,
  getOperationAST,
  GraphQLError,
  locatedError,
  parse,
  type ExecutionResult,
  type FormattedExecutionResult,
  type GraphQLSchema,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import { systemClock, type Clock } from '../../base/clock.js';
import { describeOverload, noteRefusal } from '../../base/queues.js';
import { encodeInSlices, splitJson } from '../../base/sliced-json.js';
import { runInSlices, type SlicedWork } from '../../base/slices.js';
import { buildRootFields } from '../../records/api/deferred-types.js';
import type { WaitLimits } from '../../replicaset/wait-list.js';
import { metaFields, type OperationPlan } from '../execution/plan.js';
import { createCostError, type Charge } from '../limits/cost-check.js';
import { createCostEstimator } from '../limits/cost.js';
import { BuildQueue } from './build-queue.js';
import { buildIntrospectionData, type BuiltData } from './build-response.js';

/*
 * The introspection of 400 spaces has 30 MB, and takes seconds. It is therefore measured, executed and serialized in slices, one
 * introspection at a time. The response does not depend on the caller, so all callers share it, unless a plugin could change it.
 */

// Introspection is charged less than other operations, so that reading a schema with 100 spaces fits into one second of the
// default rate limit.
const valuesPerToken = 5_000;

// The cache has room for the queries of three different tools, at the largest size of a declaration.
const maxCachedBytes = 96 * 2 ** 20;
const maxCachedResponses = 16;

const noWaitLimits: WaitLimits = { deadlineAt: Infinity, signal: null };

/** The depth of one field in a result: `data.__schema.types[0].fields[0]`. */
const fieldDepth = 6;

interface IntrospectorOptions {
  /** The size that is allowed however small the schema is. */
  readonly alwaysAllowedSize: number;
  /** False if each caller needs its own response, because plugins can change it. */
  readonly sharesResponses: boolean;
  /** The clock of the deadlines. */
  readonly clock?: Clock | undefined;
}

/** The text of each shared response, by its `data`. */
const sharedTexts = new WeakMap<object, Buffer>();

/** True if an operation has no variables, and selects `__schema` or `__type`, and otherwise only `__typename`. */
export function isIntrospection({ operation, root }: OperationPlan): boolean {
  const selectsSchema = root.fields.some((field) => 'name' in field && metaFields.has(field.name));
  if (!selectsSchema) return false;

  const hasVariables = (operation.variableDefinitions ?? []).length > 0;
  return !hasVariables && root.fields.every((field) => 'typeName' in field || metaFields.has(field.name));
}

/** Resolves to the result of an introspection as one line of JSON. A shared response is always the same buffer. */
export async function serializeIntrospection(result: FormattedExecutionResult): Promise<Buffer> {
  const { errors, data, extensions } = result;
  const hasOnlyData = data != null && errors === undefined && extensions === undefined;
  const sharedText = hasOnlyData ? sharedTexts.get(data) : undefined;
  return sharedText ?? runInSlices(encodeInSlices(splitResult({ errors, data, extensions })));
}

/** Like `serializeIntrospection`, for a transport that wraps the text in a message. */
export async function stringifyIntrospection(result: FormattedExecutionResult): Promise<string> {
  const line = await serializeIntrospection(result);
  return line.toString('utf8', 0, line.length - '\n'.length);
}

function* splitResult(result: object): Generator<string> {
  yield* splitJson(result, fieldDepth);
  yield '\n';
}

/** Executes the introspection queries of one schema. */
export class Introspector {
  readonly #schema: GraphQLSchema;
  readonly #options: IntrospectorOptions;
  /** The key is the operation's position and the text of its document. */
  readonly #cache = new LRUCache<string, BuiltData>({
    max: maxCachedResponses,
    maxSize: maxCachedBytes,
    sizeCalculation: ({ data }) => sharedTexts.get(data)?.length ?? 1,
  });
  readonly #queue: BuildQueue<BuiltData>;
  #maxSize: number | null = null;

  constructor(schema: GraphQLSchema, options: IntrospectorOptions) {
    this.#schema = schema;
    this.#options = options;
    this.#queue = new BuildQueue(options.clock ?? systemClock);
  }

  /** Executes a plan for which `isIntrospection` is true. A result without `data` is a refusal. Never rejects. */
  async execute(plan: OperationPlan, charge: Charge, limits = noWaitLimits): Promise<ExecutionResult> {
    try {
      const built = await this.#findOrBuild(plan, limits);
      if (built === null) return { errors: [createOverloadedError()] };

      const { data, size } = built;
      const maxSize = this.#getMaxSize();
      // A refused operation is charged too, because measuring it was work.
      charge(Math.floor(Math.min(size, maxSize) / valuesPerToken));
      return size <= maxSize ? { data } : { errors: [createCostError(plan, size, maxSize)] };
    } catch (error) {
      return { errors: [locatedError(error, plan.operation)], data: null };
    }
  }

  /** Settles like `BuildQueue.run`. */
  async #findOrBuild(plan: OperationPlan, limits: WaitLimits): Promise<BuiltData | null> {
    const { loc } = plan.operation;
    const key = this.#options.sharesResponses ? `${loc?.start} ${loc?.source.body}` : null;
    const cached = key === null ? undefined : this.#cache.get(key);
    return cached ?? this.#queue.run({ key, work: this.#build(plan, key) }, limits);
  }

  /** `key` is null if the response is not shared. */
  *#build(plan: OperationPlan, key: string | null): SlicedWork<BuiltData> {
    yield* buildRootFields(this.#schema);
    const maxSize = this.#getMaxSize();
    const built = yield* buildIntrospectionData(plan, maxSize);
    if (built.size > maxSize || key === null) return built;

    const text = yield* encodeInSlices(splitResult({ data: built.data }));
    sharedTexts.set(built.data, text);
    this.#cache.set(key, built);
    return built;
  }

  /**
   * Tools read the whole schema at once, however large it is. The limit is therefore at least the estimated cost of a full
   * introspection, which is two to three times its real size.
   */
  #getMaxSize(): number {
    this.#maxSize ??= Math.max(this.#options.alwaysAllowedSize, estimateFullIntrospection(this.#schema));
    return this.#maxSize;
  }
}

function estimateFullIntrospection(schema: GraphQLSchema): number {
  const query = getIntrospectionQuery({
    specifiedByUrl: true,
    directiveIsRepeatable: true,
    schemaDescription: true,
    inputValueDeprecation: true,
    oneOf: true,
  });
  const document = parse(query);
  const operation = getOperationAST(document);
  return operation == null ? 0 : createCostEstimator(schema)({ document, operation, variables: null });
}

function createOverloadedError(): GraphQLError {
  const queue = 'introspection';
  noteRefusal(queue);
  return new GraphQLError(describeOverload(queue), { extensions: { code: 'OVERLOADED', queue } });
}

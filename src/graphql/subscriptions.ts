import {
  createSourceEventStream,
  getOperationAST,
  getVariableValues,
  visit,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLFormattedError,
  type GraphQLSchema,
  type FormattedExecutionResult,
} from 'graphql';
import { createGenerator, end, type ClosableGenerator } from '../base/closable-generator.js';
import { extensionsIn } from '../records/api/feature.js';
import { RowChange } from '../records/store/changes/row-change.js';
import { GroupBudget } from '../records/store/group-budget.js';
import type { ContextOptions } from './context.js';
import type { FailedOperation } from './errors/error-handler.js';
import { executeShared } from './execute-prepared.js';
import { collectFields, fragmentsOf } from './execution/collect-fields.js';
import { createLiveResults } from './live/live-results.js';
import { cacheKeyOf } from './plugins.js';
import type { PreparedOperation } from './prepare-operation.js';
import { ApiReplacedError, startingWith } from './resuming.js';

/**
 * Resolves to the results, each as JSON, or to an error. Returning the generator closes the event source. `openEvents` is the source
 * of a subscription that has begun before a release.
 */
export type Subscribe = (
  prepared: PreparedOperation,
  openEvents?: AsyncIterator<unknown>,
) => Promise<ClosableGenerator<string> | ExecutionResult>;

interface SharedResult {
  readonly json: string;
  readonly errors: readonly GraphQLFormattedError[] | undefined;
}

interface EventResults {
  readonly sharedUntil: number;
  /** By document and by the key of `keyOf`. */
  readonly results: Map<DocumentNode, Map<string, Promise<SharedResult>>>;
}

/** An event can be kept for late subscribers, but its results have the related rows of their time. */
const sharedForMs = 5_000;
/** All results are dropped after this many characters. */
const maxSharedLength = 32 * 2 ** 20;

/**
 * Executes subscriptions. Identical ones (document, operation, variables and key of the store) share the execution and the JSON of
 * each event; the transport adds the id of the operation.
 */
export function createSubscribe(
  format: (result: ExecutionResult, operation: FailedOperation) => FormattedExecutionResult,
  { clock, requestTimeoutMs }: Pick<ContextOptions, 'clock' | 'requestTimeoutMs'>,
  replaced: AbortSignal,
): Subscribe {
  let resultsByEvent = new WeakMap<object, EventResults>();
  let sharedLength = 0;
  const openLive = createLiveResults({ format, requestTimeoutMs, replaced });

  function resultOf(event: unknown, prepared: PreparedOperation, key: string): Promise<SharedResult> {
    if (typeof event !== 'object' || event === null) return executeEvent(event, prepared);
    const known = resultsByEvent.get(event);
    const ofEvent: EventResults =
      known !== undefined && clock.now() < known.sharedUntil
        ? known
        : { sharedUntil: clock.now() + sharedForMs, results: new Map() };
    resultsByEvent.set(event, ofEvent);
    const ofDocument = ofEvent.results.get(prepared.document) ?? new Map<string, Promise<SharedResult>>();
    ofEvent.results.set(prepared.document, ofDocument);
    const result = ofDocument.get(key) ?? executeEvent(event, prepared);
    ofDocument.set(key, result);
    return result;
  }

  async function executeEvent(event: unknown, prepared: PreparedOperation): Promise<SharedResult> {
    const { contextValue, document, variableValues: variables } = prepared;
    const deadlineAt = clock.now() + requestTimeoutMs;
    const result = await executeShared(
      prepared,
      { store: contextValue.store.during({ deadlineAt, groupBudget: new GroupBudget() }), deadlineAt },
      event,
    );
    const formatted = format(result, { tracker: contextValue.tracker, document, variables });
    const json = JSON.stringify(formatted);
    sharedLength += json.length;
    if (sharedLength > maxSharedLength) [resultsByEvent, sharedLength] = [new WeakMap(), 0];
    return { json, errors: formatted.errors };
  }

  function followEvents(
    events: AsyncIterator<unknown>,
    prepared: PreparedOperation,
  ): ClosableGenerator<string> {
    const { tracker } = prepared.contextValue;
    let key: string | undefined;
    let lastCursor: string | null = null;
    const next = async (): Promise<IteratorResult<string, undefined>> => {
      // A subscriber that is behind would get its remaining changes by the former rules.
      if (replaced.aborted && lastCursor !== null) {
        await events.return?.();
        throw new ApiReplacedError({ after: lastCursor });
      }
      const { done, value } = await events.next();
      if (done === true) return end;
      if (value instanceof RowChange) lastCursor = value.cursor;
      else if (replaced.aborted) throw new ApiReplacedError({ events: startingWith(value, events) });
      key ??= keyOf(prepared, value);
      const { json, errors } = await resultOf(value, prepared, key);
      tracker.reportResult(errors);
      return { done: false, value: json };
    };
    return createGenerator(next, () => events.return?.());
  }

  return async (prepared, openEvents) => {
    if (prepared.live !== null) {
      const { schema, variableValues, contextValue } = prepared;
      const definitions = contextValue.tracker.definition?.variableDefinitions ?? [];
      const { errors } = getVariableValues(schema, definitions, variableValues ?? {}, {
        hideSuggestions: prepared.hideSuggestions === true,
      });
      return errors === undefined ? openLive(prepared, prepared.live) : { errors };
    }
    if (openEvents !== undefined) return followEvents(openEvents, prepared);
    const source = await createSourceEventStream(prepared);
    return Symbol.asyncIterator in source ? followEvents(source[Symbol.asyncIterator](), prepared) : source;
  };
}

/** Equal for subscriptions of one document that have the same results. */
function keyOf(prepared: PreparedOperation, event: unknown): string {
  const { operationName = null, variableValues = null, contextValue } = prepared;
  // Cursor and filter differ between subscribers, but only select the events. Other resolvers can use their arguments.
  const variables =
    event instanceof RowChange
      ? Object.entries(variableValues ?? {}).filter(([name]) => variablesBelowRoot(prepared).has(name))
      : variableValues;
  const caller = isPersonal(prepared) ? cacheKeyOf(contextValue) : contextValue.store.key;
  return JSON.stringify([operationName, variables, caller]);
}

const personalNames = new WeakMap<GraphQLSchema, ReadonlySet<string | undefined>>();

/** True if the document has the name of a computed field, on any type. */
function isPersonal({ schema, document }: PreparedOperation): boolean {
  const names =
    personalNames.get(schema) ??
    new Set(
      [...extensionsIn(schema)].flatMap(([name, member]) => (member.isPersonal ? name.split('.')[1] : [])),
    );
  personalNames.set(schema, names);
  let isFound = false;
  if (names.size > 0) visit(document, { Field: ({ name }) => void (isFound ||= names.has(name.value)) });
  return isFound;
}

const knownVariables = new WeakMap<object, ReadonlySet<string>>();

/** The names of the variables that a document uses outside the arguments of the root field. */
function variablesBelowRoot({ document, operationName }: PreparedOperation): ReadonlySet<string> {
  const operation = getOperationAST(document, operationName);
  if (operation == null) return new Set();
  const known = knownVariables.get(operation);
  if (known !== undefined) return known;
  const roots = [...collectFields([operation.selectionSet], fragmentsOf(document)).values()].flat();
  const names = new Set<string>();
  visit(document, {
    VariableDefinition: () => false,
    Argument: (node) => (roots.some((root) => root.arguments?.includes(node)) ? false : undefined),
    Variable: ({ name }) => void names.add(name.value),
  });
  knownVariables.set(operation, names);
  return names;
}

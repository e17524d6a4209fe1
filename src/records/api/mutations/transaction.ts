import { BadInputError, parseBoth } from '../../../base/errors.js';
import type { RecordContext } from '../../context.js';
import { RejectedMutationError, TransactionAbortedError } from '../../model/errors.js';
import { createTooManyRowsError, type UnparsedRow } from '../../query/children.js';
import { parseIdempotencyKey } from '../../query/idempotency-keys.js';
import { maxSequenceSteps, createSequenceWrite, type WriteStep } from '../../query/write.js';
import { WriteSize } from '../../query/write-size.js';
import type { MaskedWritten } from '../../store/masks.js';
import type { PlannedMutation, SchemaFeature } from '../feature.js';
import { addMissingReferenceErrors } from './missing-references.js';

export const transactionDirective = 'transaction';

/** Adds the directive for `mutation @transaction`, if the schema has any generated mutation. */
export const transactionsFeature: SchemaFeature = function* ({ spaces }) {
  if (!spaces.some(({ hasMutations }) => hasMutations)) return;
  yield [
    {
      typeDefs: `
"Applies the mutations of the operation in order, in one transaction. Only generated mutations are allowed, and they share one idempotency key."
directive @${transactionDirective} on MUTATION`,
    },
  ];
};

/** Results by response key: either the payloads of all mutations, or the errors of only the failed mutations. */
type MutationResults = ReadonlyMap<string, PromiseSettledResult<object>>;

interface ParsedMutation {
  readonly responseKey: string;
  readonly planned: PlannedMutation;
  /** The writes of single rows: one list for the top-level rows, then one for each nested list of child rows. */
  readonly stepLists: readonly (readonly WriteStep[])[];
}

/** Applies all mutations of a GraphQL operation as one atomic write, and gives each resolver its part of the result. */
export class Transaction {
  readonly #mutations: ReadonlyMap<string, () => PlannedMutation>;
  /** Null until the first resolver starts the write. */
  #results: Promise<MutationResults> | null = null;

  /** Takes one function per mutation, by response key and in order. Each function binds the arguments, and throws if they are invalid. */
  constructor(mutations: ReadonlyMap<string, () => PlannedMutation>) {
    this.#mutations = mutations;
  }

  /**
   * Resolves to the payload of one mutation. The first call applies the whole transaction. Rejects with the error of this
   * mutation or of the whole write, or with TransactionAbortedError if another mutation has failed.
   */
  async payloadOf(responseKey: string, context: RecordContext): Promise<object> {
    this.#results ??= this.#apply(context);
    const results = await this.#results;

    const result = results.get(responseKey);
    if (result === undefined) throw new TransactionAbortedError(results.keys());
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  }

  async #apply(context: RecordContext): Promise<MutationResults> {
    const { mutations, failures, clientKey } = await this.#parse(context);
    if (failures.size > 0) return failures;

    // `owner` lets a rejection by the database be traced to its mutation.
    const ownedLists = mutations.flatMap(({ responseKey, stepLists }) =>
      stepLists.map((steps) => ({ steps, owner: responseKey })),
    );
    const write = createSequenceWrite(ownedLists);
    try {
      // The write belongs to no single field, so its response key is empty.
      const idempotencyKey = context.idempotencyKeys.next(clientKey, '');
      const written = await context.store.write(write, idempotencyKey, `@${transactionDirective}`);
      // Lets a later error, for example in a field of a payload, tell the client that the write was applied.
      for (const { responseKey } of mutations) context.idempotencyKeys.applied.add(responseKey);
      return splitIntoPayloads(written, mutations);
    } catch (error) {
      if (!(error instanceof RejectedMutationError)) throw error;
      return new Map([[error.responseKey, { status: 'rejected', reason: error.cause }]]);
    }
  }

  /** Validates every mutation, continuing after a failure. `clientKey` is the idempotency key in the inputs, or null. */
  async #parse(context: RecordContext) {
    const mutations: ParsedMutation[] = [];
    const failures = new Map<string, PromiseRejectedResult>();
    const allRows: UnparsedRow[] = [];
    const size = new WriteSize();
    let clientKey: string | null = null;

    for (const [responseKey, plan] of this.#mutations) {
      let rows: readonly UnparsedRow[] = [];
      try {
        const planned = plan();
        rows = planned.rows;
        allRows.push(...rows);
        if (allRows.length > maxSequenceSteps) throw createTooManyRowsError();
        size.addInputs(rows);

        const parseKey = (): string | null => mergeIdempotencyKey(clientKey, planned);
        const [mergedKey, stepLists] = parseBoth(parseKey, planned.parse);
        clientKey = mergedKey;
        mutations.push({ responseKey, planned, stepLists });
      } catch (error) {
        const reason = await addMissingReferenceErrors(error, { rows, allRows }, context);
        failures.set(responseKey, { status: 'rejected', reason });
      }
    }
    return { mutations, failures, clientKey };
  }
}

/** Builds the payload of each mutation. `written` has the top-level rows of all mutations in one list. */
function splitIntoPayloads(written: MaskedWritten, mutations: readonly ParsedMutation[]): MutationResults {
  const results = new Map<string, PromiseFulfilledResult<object>>();
  let firstRowIndex = 0;
  for (const { responseKey, planned, stepLists } of mutations) {
    results.set(responseKey, { status: 'fulfilled', value: planned.buildPayload(written, firstRowIndex) });
    const [topLevelSteps = []] = stepLists;
    firstRowIndex += topLevelSteps.length;
  }
  return results;
}

/**
 * Returns the idempotency key that this mutation or an earlier mutation has, or null.
 * @throws BadInputError if the key is invalid, or differs from the earlier key
 */
function mergeIdempotencyKey(earlierKey: string | null, { idempotencyKey }: PlannedMutation): string | null {
  if (idempotencyKey == null) return earlierKey;
  const field = 'input.idempotencyKey';
  if (earlierKey === null || earlierKey === idempotencyKey) return parseIdempotencyKey(idempotencyKey, field);
  throw new BadInputError(field, 'must be omitted, or the same in all mutations: a transaction has one key');
}

import { BadInputError, parseBoth } from '../../../base/errors.js';
import type { RecordContext } from '../../context.js';
import { RejectedMutationError, TransactionAbortedError } from '../../model/errors.js';
import { tooManyRows } from '../../query/children.js';
import { parseIdempotencyKey } from '../../query/idempotency-keys.js';
import { maxSequenceSteps, sequenceOf, type Step } from '../../query/write.js';
import type { PlannedMutation, SchemaFeature } from '../feature.js';
import { withMissingReferences } from './missing-references.js';

export const transactionDirective = 'transaction';

/** `mutation @transaction`. */
export const transactions: SchemaFeature = ({ spaces }) =>
  spaces.some(({ hasMutations }) => hasMutations)
    ? {
        typeDefs: `
"Applies all mutations of the operation, in their order, or none. They must be generated ones, and have one idempotency key."
directive @${transactionDirective} on MUTATION`,
        members: {},
      }
    : [];

/** By response key. */
type Results = ReadonlyMap<string, PromiseSettledResult<object>>;

/** The mutations of an operation as one write. */
export class Transaction {
  readonly #mutations: ReadonlyMap<string, () => PlannedMutation>;
  #results: Promise<Results> | null = null;

  /** By response key, in their order. A function throws if its arguments are invalid. */
  constructor(mutations: ReadonlyMap<string, () => PlannedMutation>) {
    this.#mutations = mutations;
  }

  /** The first call applies all. Rejects with the error of this mutation or of the whole write, or with TransactionAbortedError. */
  async payloadOf(key: string, context: RecordContext): Promise<object> {
    const results = await (this.#results ??= this.#apply(context));
    const own = results.get(key);
    if (own?.status === 'fulfilled') return own.value;
    throw own === undefined ? new TransactionAbortedError(results.keys()) : own.reason;
  }

  /** Resolves to all payloads, or to the errors of those that have failed. */
  async #apply(context: RecordContext): Promise<Results> {
    const { parsed, failures, ownKey } = await this.#parse(context);
    if (failures.size > 0) return failures;
    const write = sequenceOf(
      parsed.flatMap(({ key, lists }) => lists.map((steps) => ({ steps, owner: key }))),
    );
    try {
      const written = await context.store.write(
        write,
        context.idempotencyKeys.next(ownKey, ''),
        `@${transactionDirective}`,
      );
      let first = 0;
      return new Map(
        parsed.map(({ key, planned, lists: [roots = []] }) => {
          context.idempotencyKeys.applied.add(key);
          const value = planned.payloadOf(written, first);
          first += roots.length;
          return [key, { status: 'fulfilled', value }];
        }),
      );
    } catch (error) {
      if (!(error instanceof RejectedMutationError)) throw error;
      return new Map([[error.responseKey, { status: 'rejected', reason: error.cause }]]);
    }
  }

  async #parse(context: RecordContext) {
    const parsed: { key: string; planned: PlannedMutation; lists: readonly (readonly Step[])[] }[] = [];
    const failures = new Map<string, PromiseRejectedResult>();
    const all: PlannedMutation['rows'][number][] = [];
    let ownKey: string | null = null;
    for (const [key, plan] of this.#mutations) {
      let rows: PlannedMutation['rows'] = [];
      try {
        const planned = plan();
        all.push(...(rows = planned.rows));
        if (all.length > maxSequenceSteps) throw tooManyRows();
        const [shared, lists]: [string | null, ReturnType<PlannedMutation['parse']>] = parseBoth(
          () => sharedKey(ownKey, planned),
          planned.parse,
        );
        ownKey = shared;
        parsed.push({ key, planned, lists });
      } catch (error) {
        failures.set(key, {
          status: 'rejected',
          reason: await withMissingReferences(error, { rows, all }, context),
        });
      }
    }
    return { parsed, failures, ownKey };
  }
}

function sharedKey(known: string | null, { idempotencyKey: given }: PlannedMutation): string | null {
  if (given == null) return known;
  const field = 'input.idempotencyKey';
  if (known === null || known === given) return parseIdempotencyKey(given, field);
  throw new BadInputError(field, 'must be omitted, or the same in all mutations: a transaction has one key');
}

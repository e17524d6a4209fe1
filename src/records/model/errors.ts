import { GraphQLError } from 'graphql';
import type { InputError } from '../../base/errors.js';
import type { Space, SpaceField } from './space.js';

type Details = Readonly<Record<string, unknown>>;

/** Clients get its code, message and details. */
export class StoreError<Known extends Details = Details> extends Error {
  readonly code: string;
  readonly details: Known;

  constructor(code: string, message: string, details: Known) {
    super(message);
    this.name = new.target.name;
    this.code = code;
    this.details = details;
  }
}

/** `field` is the input that caused it, such as `input.employees[3].id`. `errors` also has the others of the same write. */
type Conflict = {
  readonly field: string;
  readonly id: string | null;
  readonly errors: readonly InputError[];
};

/** A write conflicts with the stored rows, with a code such as `EMPLOYEE_EXISTS`. Nothing was applied. */
export class RecordError extends StoreError<Conflict> {
  constructor(message: string, { code, field, id, errors }: Conflict & { readonly code: string }) {
    super(code, message, { field, id, errors });
    // Resolver classes can catch it.
    Object.assign(this, this.details);
  }
}

/** Messages of `RecordError` by the suffix of its code. They follow the type and the id of the row. */
export const recordErrorMessages = {
  _EXISTS: 'exists already',
  _NOT_FOUND: 'does not exist',
  _CHANGED: 'is not as expected: another client has changed it',
  _IN_USE: 'is in use: other rows refer to it',
  _FORBIDDEN: 'cannot be written like this with your token',
  _OUT_OF_RANGE: 'cannot have this sum',
} as const;

/** Every code that `RecordError` has for a space. */
export const recordErrorCodesOf = ({ names }: Space): readonly string[] =>
  Object.keys(recordErrorMessages).map((end) => names.code + end);

/** The key was used with another operation or other arguments. Nothing was applied now. */
export class IdempotencyKeyReusedError extends StoreError {
  constructor(idempotencyKey: string) {
    super('IDEMPOTENCY_KEY_REUSED', 'This idempotency key was used for another request', { idempotencyKey });
  }
}

/** An earlier attempt was applied. */
export class ResultErasedError extends StoreError {
  constructor() {
    super('RESULT_ERASED', 'The stored result of this idempotency key was erased', { applied: true });
  }
}

/** A node has rejected a transaction for one of its mutations, whose error is the `cause`. */
export class RejectedMutationError extends Error {
  readonly responseKey: string;

  constructor(responseKey: string, cause: Error) {
    super(`${responseKey} was rejected`, { cause });
    this.responseKey = responseKey;
  }
}

/** The error of the other mutations of a transaction. `failed` has response keys. */
export class TransactionAbortedError extends StoreError {
  constructor([failed]: Iterable<string>) {
    super('TRANSACTION_ABORTED', `Nothing was applied, because ${failed} has failed`, { failed });
  }
}

/** `on_remove` would change more rows than one transaction may. Nothing was applied. */
export class TooManyDependentsError extends StoreError {
  constructor(limit: 'dependentRows' | 'dependentBytes', max: number) {
    const amount = `${max} ${limit === 'dependentRows' ? 'rows' : 'bytes of rows'}`;
    const message = `Nothing was removed: more than ${amount} depend on this removal. Remove some of them first`;
    super('LIMIT_EXCEEDED', message, { limit, max });
  }
}

/** The rows that an own mutation reads have changed during each of its runs. Nothing was applied. */
export class ConflictError extends StoreError {
  constructor(name: string) {
    super('CONFLICT', `Other writes kept changing what ${name} reads; nothing was applied`, {});
  }
}

/** A serializable mutation has waited until its deadline for a write that no majority confirmed. Nothing was applied. */
export class UnconfirmedWriteError extends StoreError {
  constructor(name: string) {
    const message = `The leader has not confirmed an earlier write to what ${name} reads; nothing was applied`;
    super('CLUSTER_UNAVAILABLE', message, {});
  }
}

/** The transaction of a serializable mutation cannot check one of its reads. Nothing was applied. */
export class ReadNotRepeatableError extends StoreError {
  constructor({ reason, space, max }: { reason: 'shard' | 'engine' | 'scan'; space: string; max: number }) {
    const [cause, fix] = {
      shard: ['needs another shard than its other reads and writes', 'read by the sharding key of its rows'],
      engine: ['needs another engine than its other reads and writes', 'use only memtx or only vinyl'],
      scan: [
        `is too long: its reads can examine ${max} rows together`,
        'narrow the filter, index its fields',
      ],
    }[reason];
    const message = `This mutation is serializable, but its read of ${space} ${cause}: ${fix}, or declare isolation: 'none'`;
    super('NOT_AVAILABLE', message, {});
  }
}

/** No more ids can be generated. Nothing was applied. */
export class IdsExhaustedError extends StoreError {
  constructor() {
    super('IDS_EXHAUSTED', 'The cluster has no id left to give: choose one yourself', {});
  }
}

/** Nothing was applied. `groups` has the places of the rows in the request, from 0, for each shard. */
export class SeveralShardsError extends GraphQLError {
  readonly groups: readonly (readonly number[])[];

  constructor(groups: readonly (readonly number[])[], { isList }: { isList: boolean }) {
    const fix = isList
      ? 'send one for each group, with a new key'
      : 'this operation must be split, or write rows with equal sharding keys';
    super(`One mutation cannot write rows of several shards: ${fix}`, {
      extensions: { code: 'SEVERAL_SHARDS', groups },
    });
    this.groups = groups;
  }
}

/** A mutation was sent, but no node reported its outcome. A retry with the same key returns it. */
export class MutationOutcomeUnknownError extends StoreError<{ readonly idempotencyKey: string }> {
  constructor(idempotencyKey: string, { cause }: { cause: unknown }) {
    const advice = 'retry the whole operation with this idempotency key';
    super('OUTCOME_UNKNOWN', `The outcome of the mutation is unknown; ${advice}`, { idempotencyKey });
    this.cause = cause;
  }
}

const narrowing = 'narrow the filter with eq, in, startsWith or a range';

/** The deadline passed before a scan was complete. */
export class ScanUnfinishedError extends StoreError {
  constructor() {
    super('DEADLINE_EXCEEDED', `The deadline passed while rows were being examined: ${narrowing}`, {});
  }
}

/** A linearizable list or count needs to examine more rows than one call may. */
export class ScanTooLongError extends StoreError {
  constructor(max: number) {
    const message = `With LINEARIZABLE at most ${max} rows are examined: ${narrowing}, or read with LEADER`;
    super('LIMIT_EXCEEDED', message, { limit: 'examinedRows', max });
  }
}

/** The gateway has read too many rows to test the relations of a list. */
export class TooManyRelatedRowsError extends StoreError {
  constructor(max: number) {
    const message = `The gateway reads ${max} rows at most to test the relations of a list: ${narrowing}, on either side of a relation`;
    super('LIMIT_EXCEEDED', message, { limit: 'relatedRows', max });
  }
}

/** The relations in the rules of a write lead to more rows than a transaction may examine. Nothing was applied. */
export class RuleTooExpensiveError extends StoreError {
  constructor(max: number) {
    const message = `The rules of a write may examine ${max} rows at most: index the fields that their relations test`;
    super('LIMIT_EXCEEDED', message, { limit: 'examinedRows', max });
  }
}

const wordsAdvice = {
  common: 'search for a rarer word, or select fewer rows by a field with an index',
  unindexed:
    'its words have no index, as in an existing space or while one is built; select fewer rows by a field with an index',
} as const;

/** What config.yaml needs: one index over all fields for an order, otherwise one for each. */
export const declarationOfIndex = (index: { fields: readonly string[]; is_order: boolean }): string =>
  index.is_order ? `indexes: [[${index.fields.join(', ')}]]` : `index: true for ${index.fields.join(', ')}`;

/** A list or count has spent its budget of rows. Takes `too_expensive` of a node, which has the names of config.yaml. */
export class FilterTooExpensiveError extends GraphQLError {
  constructor(refusal: {
    space: string;
    fields: readonly string[];
    can_index: boolean;
    is_order: boolean;
    words?: keyof typeof wordsAdvice | undefined;
  }) {
    const { space, fields, can_index: canIndex, is_order: isOrder, words } = refusal;
    const names = fields.join(', ');
    const advice = canIndex
      ? `declare ${declarationOfIndex(refusal)} in config.yaml, or narrow the filter`
      : `no index can serve it${names && ` on ${names}`}; select fewer rows with eq, in, startsWith or a range on a field with an index`;
    super(
      `This ${isOrder ? 'order' : 'filter'} examines too many rows of ${space}: ${words ? wordsAdvice[words] : advice}`,
      {
        extensions: { code: 'FILTER_TOO_EXPENSIVE', space, fields },
      },
    );
  }
}

const byteRules = {
  rowBytes: (max: string) => `A row may have ${max} at most`,
  mutationBytes: (max: string) => `The rows of a mutation may have ${max} at most; nothing was applied`,
  replyBytes: (max: string) => `The rows of a list that is read with LINEARIZABLE may have ${max} at most`,
  responseBytes: (max: string) => `The rows that an operation reads may have ${max} at most: select fewer`,
} as const;

/** Rows are larger than a limit in bytes allows: docs/errors.md#limits. Nothing was applied. */
export class BytesExceededError extends GraphQLError {
  constructor(limit: keyof typeof byteRules, max: number) {
    const text = max % 2 ** 20 === 0 ? `${max / 2 ** 20} MiB` : `${max} bytes`;
    super(byteRules[limit](text), { extensions: { code: 'LIMIT_EXCEEDED', limit, max } });
  }
}

/** Another program has stored a value that does not fit the declaration. */
export class InvalidStoredValueError extends GraphQLError {
  constructor({ graphqlName, type }: SpaceField, problem = `does not fit its declaration as ${type}`) {
    super(`The stored value of ${graphqlName} ${problem}`, {
      extensions: { code: 'INVALID_STORED_VALUE' },
    });
  }
}

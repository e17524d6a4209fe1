import { GraphQLError } from 'graphql';
import { askOperator, BadInputError, type AdvisingError, type InputError } from '../../base/errors.js';
import type { QueueName } from '../../base/queues.js';
import { OverloadedError } from '../../replicaset/errors.js';
import type { Space, SpaceField } from './space.js';

/* The errors of reading and writing rows. docs/errors.md explains the codes to clients. */

type Details = Readonly<Record<string, unknown>>;

/** An error whose code, message and details are sent to the client. */
export class StoreError<SpecificDetails extends Details = Details> extends Error {
  readonly code: string;
  readonly details: SpecificDetails;

  constructor(code: string, message: string, details: SpecificDetails) {
    super(message);
    this.name = new.target.name;
    this.code = code;
    this.details = details;
  }
}

/** The details of a `RecordError`. */
type Conflict = {
  /** The path of the input that caused the conflict, such as `input.employees[3].id`. */
  readonly field: string;
  readonly id: string | null;
  /** For CONSTRAINT_VIOLATED and for an overlap: the name of the constraint. */
  readonly constraint?: string | undefined;
  /** For …_FORBIDDEN: the paths of the row's inputs whose own rules can have refused it. Absent if there are none. */
  readonly guardedFields?: readonly string[];
  /** All errors of the write, including this conflict. */
  readonly errors: readonly InputError[];
};

/** A write conflicts with the stored rows or a constraint, with a code such as `EMPLOYEE_EXISTS`. Nothing was applied. */
export class RecordError extends StoreError<Conflict> {
  constructor(message: string, { code, ...details }: Conflict & { readonly code: string }) {
    super(code, message, details);
    // Custom resolvers that catch this error can read the details as its properties.
    Object.assign(this, this.details);
  }
}

/**
 * The kinds of `RecordError`, by the suffix of the code. `message` completes a sentence such as `Employee 7 …`. `cause` is for
 * docs/errors.md, whose example is the space `employees`.
 */
export const recordErrorKinds = {
  _EXISTS: {
    message: 'exists already',
    cause:
      'Another row has this id, this value in a unique field or key, or an [overlapping range](constraints.md#ranges-without-overlaps).',
  },
  _NOT_FOUND: {
    message: 'does not exist',
    cause:
      'No employee has this id, or a row would refer to a missing employee. A query returns `null` instead of this error.',
  },
  _CHANGED: {
    message: 'does not have the expected values: another client has changed it',
    cause: 'The row does not match [`expected`](writes.md#optimistic-locking). Read the row again.',
  },
  _IN_USE: {
    message: 'is in use: other rows refer to it',
    cause: 'The employee cannot be removed, because other rows refer to it.',
  },
  _FORBIDDEN: {
    message: 'violates a row-level rule',
    cause:
      'A [row-level rule](row-rules.md#writes) does not let the client write this row. `guardedFields` lists the inputs with rules of their own.',
  },
  _OUT_OF_RANGE: {
    message: 'would be out of range after the increment',
    cause: 'The result of an [`increment`](writes.md#counters) does not fit the field.',
  },
} as const;

/** Every code that `RecordError` has for a space. */
export const listRecordErrorCodes = ({ names }: Space): readonly string[] =>
  Object.keys(recordErrorKinds).map((suffix) => names.code + suffix);

/** Each space has six error codes. With 400 spaces, their unused series would be nine tenths of each scrape. */
const maxSpacesWithPresetCodes = 50;

/** Returns the error codes of spaces whose counters begin at 0. In a larger project, a counter appears with its first error. */
export const listPresetErrorCodes = (spaces: readonly Space[]): readonly string[] =>
  spaces.length <= maxSpacesWithPresetCodes ? spaces.flatMap(listRecordErrorCodes) : [];

/** A node stores only a hash of the first request, so it cannot tell these causes apart. */
const keyReusedMessage =
  'This idempotency key was used for another request, by another caller, or before a release changed the mutation. If this is a retry, its first attempt may have been applied: check that before you use a new key';

/** The idempotency key was already used with another fingerprint. Nothing was applied now. */
export class IdempotencyKeyReusedError extends StoreError {
  constructor(idempotencyKey: string, message = keyReusedMessage) {
    super('IDEMPOTENCY_KEY_REUSED', message, { idempotencyKey });
  }
}

/** Custom code has failed in the first request with this key, and would now succeed. Nothing was applied. */
export class FirstAttemptFailedError extends IdempotencyKeyReusedError {
  constructor(idempotencyKey: string) {
    super(
      idempotencyKey,
      'The first request with this idempotency key has failed: to try again, use a new key',
    );
  }
}

/** An earlier attempt with this idempotency key was applied, but its stored result has been erased. */
export class ResultErasedError extends StoreError {
  constructor() {
    super('RESULT_ERASED', 'The stored result of this idempotency key was erased', { applied: true });
  }
}

/** An earlier attempt with this idempotency key was applied, but its stored result does not fit the present code of the mutation. */
export class ResultOutdatedError extends StoreError {
  constructor() {
    const message =
      'The first request with this idempotency key has succeeded, but the mutation now declares another result';
    super('RESULT_ERASED', message, { applied: true });
  }
}

/** The result of a custom mutation is too large to be stored for retries. Nothing was applied. */
export class ResultTooLargeError extends StoreError implements AdvisingError {
  readonly clientMessage: string;

  constructor(max: number) {
    const problem = `The result of a mutation is stored for retries, and may have ${formatByteLimit(max)} at most; this attempt was not applied`;
    const advice = 'Return less, such as ids, and read the rest with a query';
    super('LIMIT_EXCEEDED', `${problem}. ${advice}`, { limit: 'mutationBytes', max });
    this.clientMessage = `${problem}. Request less, or ${askOperator}`;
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

/**
 * The error of a mutation that was not applied because other mutations of its transaction failed. Takes their response
 * keys (names or aliases), and reports the first.
 */
export class TransactionAbortedError extends StoreError {
  constructor(failedResponseKeys: Iterable<string>) {
    const [failed] = failedResponseKeys;
    super('TRANSACTION_ABORTED', `This attempt was not applied, because ${failed} has failed`, { failed });
  }
}

/** A removal would cascade to more rows than one transaction may change. Nothing was applied. */
export class TooManyDependentsError extends StoreError {
  constructor(limit: 'dependentRows' | 'dependentBytes', max: number) {
    const amount = `${max} ${limit === 'dependentRows' ? 'rows' : 'bytes of rows'}`;
    const message = `Nothing was removed: more than ${amount} depend on this removal. Remove some of them first`;
    super('LIMIT_EXCEEDED', message, { limit, max });
  }
}

/** The rows that a custom mutation reads have changed during each of its attempts. Nothing was applied. */
export class ConflictError extends StoreError {
  constructor(name: string) {
    super(
      'CONFLICT',
      `Other writes kept changing the rows that ${name} reads; this attempt was not applied. Retry later. If this persists, the gateway's log names the space and a remedy`,
      {},
    );
  }
}

/** A serializable mutation has waited until its deadline for a write that no majority confirmed. Nothing was applied. */
export class UnconfirmedWriteError extends StoreError {
  constructor(name: string) {
    const message = `The leader has not confirmed an earlier write to the rows that ${name} reads; this attempt was not applied`;
    super('CLUSTER_UNAVAILABLE', message, {});
  }
}

/** The kind of custom code, on which the advice of an error depends. `each` is a task with that option. */
export type CodeKind = 'query' | 'mutation' | 'route' | 'task' | 'each';

interface UnrepeatableRead {
  /** `scan` means that the result does not fit into one reply. */
  readonly reason: 'shard' | 'engine' | 'scan';
  readonly space: string;
  /** True if the code has read its own writes, which is verified with any isolation. */
  readonly followsWrites: boolean;
  /** The default is `mutation`. */
  readonly codeKind?: CodeKind | undefined;
}

const readObstacles = {
  shard: {
    cause: 'needs a different shard than its other reads and writes',
    fix: 'read by the sharding key of its rows',
  },
  engine: {
    cause: 'needs a different storage engine than its other reads and writes',
    fix: 'use only memtx or only vinyl',
  },
  scan: {
    cause: 'returns too much to be verified',
    fix: 'narrow the filter, or read fewer rows or groups at a time',
  },
};

/**
 * The commit of serializable code repeats its reads, to verify that their results are unchanged. This error means that one of the reads
 * cannot be repeated. Nothing was applied.
 */
export class ReadNotRepeatableError extends StoreError implements AdvisingError {
  readonly clientMessage: string;
  readonly reason: UnrepeatableRead['reason'];

  constructor({ reason, space, followsWrites, codeKind = 'mutation' }: UnrepeatableRead) {
    const { cause, fix } = readObstacles[reason];
    const noun = codeKind === 'each' ? 'task' : codeKind;
    const subject = followsWrites ? 'This code reads after it has written' : `This ${noun} is serializable`;
    const problem = `${subject}, but its read of ${space} ${cause}`;
    const place = followsWrites ? 'make it before the first write, with' : 'give it';
    const alternative = `. Only if no write depends on this read, ${place} isolation: 'none'`;
    super('NOT_AVAILABLE', `${problem}: ${fix}${reason === 'scan' ? '' : alternative}`, {});
    this.clientMessage = `${problem}: ${askOperator}`;
    this.reason = reason;
  }
}

/** Custom code would write more rows, or enqueue more tasks, than one transaction may. */
export class WorkLimitError extends BadInputError {}

/** No more ids can be generated. Nothing was applied. */
export class IdsExhaustedError extends StoreError {
  constructor() {
    super('IDS_EXHAUSTED', 'The cluster cannot generate more ids: give an id in the input', {});
  }
}

/** The rows of one mutation belong to different shards. Nothing was applied. */
export class SeveralShardsError extends GraphQLError {
  /** For each shard, the zero-based indexes of its rows in the request. */
  readonly groups: readonly (readonly number[])[];

  constructor(groups: readonly (readonly number[])[], { isList }: { isList: boolean }) {
    const fix = isList
      ? 'send one mutation for each list in extensions.groups, with a new idempotency key'
      : 'split this operation, or write only rows with the same sharding key';
    super(`One transaction cannot write rows of several shards: ${fix}`, {
      extensions: { code: 'SEVERAL_SHARDS', groups },
    });
    this.groups = groups;
  }
}

/** A mutation was sent, but no node reported whether it was applied. A retry with the same idempotency key is safe. */
export class MutationOutcomeUnknownError extends StoreError<{ readonly idempotencyKey: string }> {
  constructor(idempotencyKey: string, { cause }: { cause: unknown }) {
    const advice = 'retry the whole operation with this idempotency key';
    super('OUTCOME_UNKNOWN', `The outcome of the mutation is unknown; ${advice}`, { idempotencyKey });
    this.cause = cause;
  }
}

const narrowFilterAdvice = 'narrow the filter with eq, in, startsWith or a range';

type AdvisedIndex = Pick<TooExpensiveReply, 'space' | 'fields' | 'is_order'>;

function adviseOnScan(index: AdvisedIndex | undefined): string {
  if (index === undefined) return narrowFilterAdvice;
  return `declare ${formatIndexDeclaration(index)} in the space ${index.space} of config.yaml, or narrow the filter`;
}

/** A read was refused, because the expensive reads of its caller need more than a fair share of a node's time. */
export class ShareExceededError extends OverloadedError implements AdvisingError {
  readonly clientMessage: string;

  constructor(queue: QueueName, index?: AdvisedIndex) {
    const describe = (advice: string) =>
      `This read would miss its deadline in the queue "${queue}", behind other expensive reads: send fewer reads at once, or ${advice}`;
    super(queue, describe(adviseOnScan(index)));
    this.clientMessage = describe(narrowFilterAdvice);
  }
}

/** The deadline passed before a scan was complete. Names the index that would avoid the scan, if a node has suggested one. */
export class ScanUnfinishedError extends StoreError implements AdvisingError {
  readonly clientMessage: string;

  constructor(index?: AdvisedIndex) {
    const details = index ? { space: index.space, fields: index.fields } : {};
    const problem = 'The deadline passed while rows were being examined';
    super('DEADLINE_EXCEEDED', `${problem}: ${adviseOnScan(index)}`, details);
    this.clientMessage = `${problem}: ${narrowFilterAdvice}`;
  }
}

/** A linearizable list or count needs to examine more rows than one call may. */
export class ScanTooLongError extends StoreError implements AdvisingError {
  readonly clientMessage: string;

  constructor(max: number, index?: AdvisedIndex) {
    const describe = (advice: string) =>
      `With LINEARIZABLE at most ${max} rows are examined: ${advice}, or read with LEADER`;
    const details = index && { space: index.space, fields: index.fields };
    super('LIMIT_EXCEEDED', describe(adviseOnScan(index)), { limit: 'examinedRows', max, ...details });
    this.clientMessage = describe(narrowFilterAdvice);
  }
}

/** A node has reached a limit that it explains itself, such as the depth of a tree. */
export class NodeLimitError extends StoreError {
  constructor({ message, limit, max }: Readonly<Record<string, unknown>>) {
    super('LIMIT_EXCEEDED', String(message), { limit: String(limit), max: Number(max) });
  }
}

/** A read takes several calls, and no node has the rows as they were at its first call. */
export class MomentLostError extends StoreError {
  constructor() {
    const message =
      'Rows have changed during the read, and a failover, a release or a long pause has lost their former versions: read again';
    super('CONFLICT', message, {});
  }
}

/** The gateway has read too many rows to evaluate a filter by related rows. */
export class TooManyRelatedRowsError extends StoreError {
  constructor(max: number) {
    const message = `The gateway reads ${max} rows of a space at most to evaluate a filter on related rows: ${narrowFilterAdvice}, on either side of a relation`;
    super('LIMIT_EXCEEDED', message, { limit: 'relatedRows', max });
  }
}

const searchAdvice = {
  common: 'search for a rarer word, or narrow the filter by an indexed field',
  unindexed:
    'the space has no full-text index, because another program owns the space or the index is still being built; narrow the filter by an indexed field',
} as const;

/**
 * Returns what to add to config.yaml for a missing index: one composite index for an order, otherwise an index per
 * field.
 */
export const formatIndexDeclaration = (index: { fields: readonly string[]; is_order: boolean }): string =>
  index.is_order ? `indexes: [[${index.fields.join(', ')}]]` : `index: true for ${index.fields.join(', ')}`;

/** The `too_expensive` reply of a node. The space and the fields have their names in config.yaml. */
interface TooExpensiveReply {
  space: string;
  fields: readonly string[];
  /** True if an index on `fields` would help. */
  can_index: boolean;
  /** True if the order is expensive, false if the filter is. */
  is_order: boolean;
  /** Why a full-text search is expensive. Absent if the search is not the cause. */
  words?: keyof typeof searchAdvice | undefined;
}

function suggestCheaperRead(reply: TooExpensiveReply): string {
  if (reply.words) return searchAdvice[reply.words];
  if (reply.can_index) return `declare ${formatIndexDeclaration(reply)} in config.yaml, or narrow the filter`;

  const names = reply.fields.join(', ');
  const onFields = names === '' ? '' : ` on ${names}`;
  return `no index can serve it${onFields}; select fewer rows with eq, in, startsWith or a range on a field with an index`;
}

/** A list or count has reached the limit on the number of rows that a node may examine for it. */
export class FilterTooExpensiveError extends GraphQLError implements AdvisingError {
  readonly clientMessage: string;

  constructor(reply: TooExpensiveReply) {
    const { space, fields } = reply;
    const subject = reply.is_order ? 'order' : 'filter';
    const problem = `This ${subject} examines too many rows of ${space}`;
    super(`${problem}: ${suggestCheaperRead(reply)}`, {
      extensions: { code: 'FILTER_TOO_EXPENSIVE', space, fields },
    });
    this.clientMessage = reply.can_index && !reply.words ? `${problem}: ${narrowFilterAdvice}` : this.message;
  }
}

const bytesPerMiB = 2 ** 20;

const formatByteLimit = (max: number): string =>
  max % bytesPerMiB === 0 ? `${max / bytesPerMiB} MiB` : `${max} bytes`;

const byteLimitMessages = {
  rowBytes: (max: string) => `A row may have ${max} at most`,
  mutationBytes: (max: string) =>
    `The rows of one transaction may have ${max} at most; this attempt was not applied. Write or remove fewer rows at once`,
  replyBytes: (max: string) => `The rows of a list that is read with LINEARIZABLE may have ${max} at most`,
  responseBytes: (max: string) =>
    `The rows that an operation reads may have ${max} at most: select fewer rows`,
} as const;

/** Rows are larger than a limit in bytes allows: docs/limits.md. Nothing was applied. */
export class BytesExceededError extends GraphQLError {
  constructor(limit: keyof typeof byteLimitMessages, max: number) {
    super(byteLimitMessages[limit](formatByteLimit(max)), {
      extensions: { code: 'LIMIT_EXCEEDED', limit, max },
    });
  }
}

/** Another program has stored a value that does not fit the declaration. */
export class InvalidStoredValueError extends GraphQLError {
  readonly #field: SpaceField;
  readonly #problem: string;

  /** `row` is given if the problem names a row. */
  constructor(
    field: SpaceField,
    problem = `does not fit its declaration as ${field.type}`,
    row?: { readonly space: string; readonly id: string },
  ) {
    super(`The stored value of ${field.graphqlName} ${problem}`, {
      extensions: { code: 'INVALID_STORED_VALUE', ...row },
    });
    this.#field = field;
    this.#problem = problem;
  }

  /** Returns the same error for a certain row. */
  withRow(space: string, id: string): InvalidStoredValueError {
    const problem = `${this.#problem} in the row ${id} of ${space}`;
    return new InvalidStoredValueError(this.#field, problem, { space, id });
  }
}

import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { Reply } from '../../tarantool/reply.js';
import type { Permissions } from '../model/permissions.js';
import { parseRows, type StoredColumnNumbers, type Row } from '../model/row.js';
import type { UpdateCase } from '../model/rule.js';
import type { Space } from '../model/space.js';
import { encodeBookmark } from '../query/bookmark.js';
import type { FieldSet } from '../query/field-use.js';
import type { Author } from '../query/history.js';
import type { RowFilter } from '../query/filter.js';
import type { SeenRead } from '../query/read.js';
import {
  collectPresets,
  getCompletion,
  getReads,
  type CodeWrite,
  type DryRunWrite,
  type ImportWrite,
  type LeaderTurn,
  type ProbeWrite,
  type WriteAccess,
  type FieldValues,
  type Write,
  type CommittedWrite,
  type WriteTransaction,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { encodeHeldRows, encodeRepeatedRead, encodeUsedFields } from './repeated-reads.js';
import { columnsSchema, listSchema, parseReplyFields } from './replies.js';
import { encodeTaskStarts, encodeWriteTasks } from './task-calls.js';
import {
  encodeClientWrite,
  encodeComputedSteps,
  encodeImportSteps,
  type EncodedWrite,
} from './write-steps.js';

/*
 * The request and the successful reply of `records.write`: docs/protocol.md#recordswrite. A write is
 * one transaction of steps, each of which changes one row. The node stores the "outcome" of a write, which is its reply,
 * under an idempotency key. A retry gets that outcome again.
 */

/** Facts about one step that the gateway has read from other shards, because the writing node cannot see them. */
export interface StepFinding {
  /**
   * The bucket of the stored row with the step's id. Null if the id alone tells the bucket, or there is no such
   * row.
   */
  readonly bucket: number | null;
  /** The names of the reference fields whose target row does not exist. */
  readonly missing: readonly string[];
  /** For each reference with `same`, by its name: the values of the referenced row in the fields that must be the same. */
  readonly targets?: Readonly<Record<string, FieldValues>>;
  /** True if the step removes a row to which a row outside this write still refers. */
  readonly is_referenced: boolean;
}

/** The sender and the idempotency key of a write. */
export interface WriteAttempt {
  readonly idempotencyKey: string;
  /** The only subject that may retry the write; others get IDEMPOTENCY_KEY_REUSED. See store/key-owner.ts. */
  readonly repeatableBy: string | null;
  /** The permissions of the caller. An error reveals only data that the caller may read. */
  readonly permissions: Permissions;
  /** `declarationHash` is needed for a write without spaces, such as one that only enqueues a task. */
  readonly author: Author & { readonly declarationHash?: string | undefined };
}

export interface WriteRequest extends EncodedWrite {
  readonly repeatable_by: string | null;
  /** The idempotency key. */
  readonly request_id: string;
  /**
   * The deadline in epoch milliseconds. It is only a fallback: the node prefers the deadline on its own monotonic clock, which
   * `ReplicaSet` adds to the call.
   */
  readonly deadline: number;
  /** Asks only for the stored outcome of an earlier attempt. */
  is_probe?: true;
  /** Runs the checks of the write, but stores nothing. */
  is_trial?: true;
  /** Set if a written space has constraints. A node that would not test them refuses this key. */
  is_constrained?: true;
  access?: EncodedAccess;
  /** Older nodes refuse this key. */
  authors?: Write['authors'];
  /** Older nodes refuse this key. */
  tasks?: ReturnType<typeof encodeWriteTasks>;
  /** Is stored with the outcome, and returned in each reply. Older nodes refuse this key. */
  response?: string;
  /** The reads that must still have the same results, for a serializable write. */
  reads?: readonly ReturnType<typeof encodeRepeatedRead>[];
  /** Older nodes refuse this key, and `dry_run`. */
  transaction?: ReturnType<typeof encodeTransaction>;
  dry_run?: { readonly new_ids: readonly string[] };
  /** The bucket that stores the outcome. Set only with sharding. */
  readonly bucket?: number;
  /** One finding for each step, or null if the node needs no findings. Set only with sharding. */
  readonly findings?: readonly StepFinding[] | null;
}

const hasConstraints = ({ constraints }: Space): boolean => constraints.length > 0;

export function buildWriteRequest(write: Write, attempt: WriteAttempt, deadline: number): WriteRequest {
  const request: WriteRequest = Object.assign(encodeByMode(write), {
    repeatable_by: attempt.repeatableBy,
    request_id: attempt.idempotencyKey,
    deadline,
  });
  if (write.spaces.some(hasConstraints)) request.is_constrained = true;
  if (write.access !== undefined) request.access = encodeAccess(write.access);
  if (write.authors !== undefined) request.authors = write.authors;
  return request;
}

/** The keys of a request that depend on its mode. */
type ModeKeys = EncodedWrite &
  Pick<WriteRequest, 'is_probe' | 'is_trial' | 'tasks' | 'response' | 'reads' | 'transaction' | 'dry_run'>;

function encodeByMode(write: Write): ModeKeys {
  if (write.mode === 'client') return encodeClientWrite(write);
  if (write.mode === 'code') return encodeCodeWrite(write);
  if (write.mode === 'probe') return { ...encodeCodeWrite(write), is_probe: true };
  if (write.mode === 'dryRun') return encodeDryRun(write);
  if (write.mode === 'import') return encodeImportSteps(write, write.digest);
  // The identity of a trial does not matter, because no outcome is stored.
  return { ...encodeImportSteps(write, 'trial'), is_trial: true };
}

function encodeCodeWrite(write: CodeWrite | ProbeWrite): ModeKeys {
  const { reads, transaction, enqueued = [], completes, replay } = write;
  const keys: ModeKeys = encodeComputedSteps(write);
  if (replay?.kind === 'response' && replay.encoded !== undefined) keys.response = replay.encoded;
  if (enqueued.length > 0 || completes !== undefined) keys.tasks = encodeWriteTasks(enqueued, completes);
  // Older nodes refuse `reads`, even an empty list.
  if (reads.length > 0) keys.reads = reads.map(encodeRepeatedRead);
  if (transaction !== undefined) keys.transaction = encodeTransaction(transaction, write);
  return keys;
}

function encodeDryRun(write: DryRunWrite): ModeKeys {
  const { reads, transaction, newIds } = write;
  const keys: ModeKeys = encodeComputedSteps(write);
  if (reads.length > 0) keys.reads = reads.map(encodeRepeatedRead);
  keys.transaction = encodeTransaction(transaction, write);
  keys.dry_run = { new_ids: newIds.map(({ name }) => name) };
  return keys;
}

function encodeTransaction(
  { nowMs, idIssuers, readRows = {} }: WriteTransaction,
  { origin, replay }: Pick<CodeWrite, 'origin' | 'replay'>,
) {
  const result = replay?.kind === 'result' ? replay.encoded : undefined;
  const canQuoteRows = replay?.encoded !== undefined;
  return {
    drawn_ids: Array.from(idIssuers, ([place, issuer]) => ({ place, issuer })),
    has_failed: origin.kind === 'operation' && origin.hasFailed,
    ...(nowMs !== undefined && { now: nowMs }),
    ...(result !== undefined && { result }),
    ...(canQuoteRows && { read_rows: readRows }),
  };
}

/** Longer subjects are truncated, because the change log stores the subject with each changed row. The `sub` of any accepted token fits. */
const maxSubjectLength = 256;
/** In place of the depth of a task: records/tasks/change_tasks.lua. */
const skippedDepth = -1;

/** Builds the argument list of `records.write`. Older nodes ignore the last two arguments, `author` and `extras`. */
export function buildWriteArguments(
  write: Write,
  request: WriteRequest,
  { subject, operation, skipsTasks, declarationHash: hashOfAuthor }: WriteAttempt['author'],
): readonly unknown[] {
  // All spaces have the same hash of the declaration, so any space will do. If the write changes no space, a read supplies one.
  const anySpace = write.spaces[0] ?? getReads(write)[0]?.read.space;
  const declarationHash = anySpace?.declarationHash ?? hashOfAuthor ?? null;
  // `ReplicaSet` replaces this argument with the deadline on the node's clock.
  const options = null;
  const author: unknown[] = [subject.slice(0, maxSubjectLength), operation];
  const completion = getCompletion(write);
  if (completion !== undefined) author.push(completion.depth);
  else if (skipsTasks === true) author.push(skippedDepth);
  const args = [request, options, declarationHash, author];

  const extras = encodeExtras(write);
  return Object.keys(extras).length > 0 ? [...args, extras] : args;
}

/** 96 bits in Base64. */
const presetHashLength = 16;

/**
 * Hashes the value of a preset. The stored outcome must not contain the value itself, because an erasure of personal data would miss it
 * there.
 */
const hashPreset = (value: StoredValue): string =>
  createHash('sha256')
    .update(JSON.stringify(value?.toString() ?? null))
    .digest('base64')
    .slice(0, presetHashLength);

function encodeExtras(write: Write): object {
  const presets = 'presets' in write ? write.presets : collectPresets(write.steps);
  const hashesByClaim = Array.from(presets, ([claim, value]) => [claim, hashPreset(value)]);
  // The issuer is compared like a preset. In the fingerprint, it would make a retry differ from an attempt through version 0.7.0.
  if (write.issuer !== undefined) hashesByClaim.push(['$issuer', hashPreset(write.issuer)]);
  const verifiesReads = (write.mode === 'code' || write.mode === 'probe') && write.reads.length > 0;
  const closedRunId = 'transaction' in write ? write.transaction?.openRunId : undefined;
  return {
    ...(verifiesReads && { used_fields: write.reads.map(encodeUsedFields) }),
    ...(hashesByClaim.length > 0 && { presets: Object.fromEntries(hashesByClaim) }),
    ...(closedRunId !== undefined && { closes_run: closedRunId }),
    ...('turn' in write && write.turn !== undefined && { turn: encodeTurn(write.turn, write.reads) }),
    ...(write.mode === 'dryRun' && write.openRun !== undefined && { open_run: write.openRun }),
    ...('keepsTimes' in write && write.keepsTimes && { keeps_times: true }),
    ...(write.mode === 'code' && encodeTaskExtras(write)),
    ...(write.mode === 'import' && encodeImportExtras(write)),
    ...(write.mode === 'trial' && write.skipsTransitions && { skips_transitions: true }),
  };
}

function encodeTaskExtras({ enqueued = [], completes }: CodeWrite): object {
  const starts = encodeTaskStarts(enqueued);
  return {
    ...(starts.length > 0 && { task_starts: starts }),
    ...(completes?.traversalId !== undefined && { traversal_id: completes.traversalId }),
    ...(completes?.batchRows !== undefined && { batch_rows: completes.batchRows }),
  };
}

const encodeFieldSet = (fields: FieldSet) => fields === 'all' || [...fields];

const encodeTurn = (
  { gatewayId, claims, holdsRows, durationMs }: LeaderTurn,
  reads: readonly SeenRead[],
) => ({
  gateway: gatewayId,
  claims: Array.from(claims, ([read, { uses, changes }]) => ({
    read,
    uses: encodeFieldSet(uses),
    changes: encodeFieldSet(changes),
  })),
  seconds: durationMs / 1_000,
  ...(holdsRows && { rows: encodeHeldRows(reads) }),
});

const encodeImportExtras = (write: ImportWrite): object => ({
  ...(write.advancesIds && { advances_ids: true }),
  ...(write.keepsUnchangedAuthors && { keeps_unchanged_authors: true }),
  ...(write.skipsTransitions && { skips_transitions: true }),
  ...(write.completesReferences && { completes_references: true }),
});

/** The row-level rules that the node evaluates during a write. */
interface EncodedAccess {
  /** The filter of the rows that the caller can see, by space name. */
  readonly read: Readonly<Record<string, RowFilter>>;
  /** The distinct write rules of all steps. */
  readonly write: readonly RowFilter[];
  /** The number of each step's rule in `write`, from 1. An upsert has two numbers: for an update, and for a new row. */
  readonly rows: readonly (number | readonly number[] | undefined)[];
  /** For each step, its cases as numbers in `write`. Absent if no step has cases, because older nodes refuse the key. */
  readonly cases?: readonly (readonly UpdateCase<number>[])[];
}

/** Encodes the rules of a write so that equal rules are sent only once. */
export function encodeAccess(access: WriteAccess): EncodedAccess {
  const distinctRules: RowFilter[] = [];
  const numbersByJson = new Map<string, number>();
  const registerRule = (rule: RowFilter): number => {
    const json = JSON.stringify(rule);
    const knownNumber = numbersByJson.get(json);
    if (knownNumber !== undefined) return knownNumber;

    distinctRules.push(rule);
    numbersByJson.set(json, distinctRules.length);
    return distinctRules.length;
  };

  const rows = access.write.map((stepRules) => {
    const numbers = stepRules.map(registerRule);
    return numbers.length > 1 ? numbers : numbers[0];
  });
  const cases = access.cases.map((stepCases) =>
    stepCases.map(({ before, after }) => ({ before: registerRule(before), after: registerRule(after) })),
  );
  const hasCases = cases.some((stepCases) => stepCases.length > 0);
  return { read: access.read, write: distinctRules, rows, ...(hasCases && { cases }) };
}

const writeReplySchema = z.compile(
  z.object({
    rows: listSchema,
    applied_at: z.number(),
    shard: z.string().optional(),
    /** The indexes of the rows that an upsert has added. */
    added: z.array(z.number()).optional(),
    response: z.string().optional(),
    result: z.string().optional(),
    refused: z.number().optional(),
    /** The order of the values in the rows, by space name. */
    columns: z.record(z.string(), columnsSchema).optional(),
  }),
);

/** Parses a reply with the status `ok`. @throws TypeError for a malformed reply */
export function parseWriteReply(reply: Reply, write: Write, requestId: string): CommittedWrite {
  const fields = parseReplyFields(writeReplySchema, reply, 'records.write');
  // The outcome of an import is stored without rows.
  return {
    rows: write.mode === 'import' ? [] : parseWrittenRows(fields.rows, write, fields.columns),
    added: fields.added ?? [],
    bookmark: encodeBookmark({ requestId, appliedAt: fields.applied_at, shard: fields.shard }),
    response: fields.response,
    result: fields.result,
    refusedRows: fields.refused,
  };
}

/**
 * Flattens `rows` of a reply. Returns null if the stored outcome is the failure of a custom operation. The reply has one entry for each
 * step, whose shape depends on where the write comes from:
 *
 * - `row`, `list` and `sequence`, the generated mutations: the row itself.
 * - `operation`, a project's custom operation: a slot for each of `spaces`, such as `[[], [row]]` for a row of the second space.
 *
 * A project's code can compute other steps in a retry, which still gets the rows of the first attempt. So for
 * `operation`, the number of rows is not checked against the steps.
 */
function parseWrittenRows(
  results: readonly unknown[],
  { origin, spaces, steps }: Write,
  columnsBySpace?: Readonly<Record<string, StoredColumnNumbers>>,
): readonly Row[] | null {
  const parse = (space: Space, rows: unknown) => parseRows(space, rows, columnsBySpace?.[space.name]);

  if (origin.kind === 'operation') {
    if (!results.every(Array.isArray)) throw new TypeError('A reply to a batch without a list for each step');
    // A failure is stored as one entry without slots: `[[]]`.
    const isStoredFailure = results[0]?.length === 0;
    if (isStoredFailure) return null;
    return results.flatMap((slots) => spaces.flatMap((space, index) => parse(space, slots[index])));
  }

  if (origin.kind === 'sequence') {
    // Child rows are not returned.
    const rootSteps = steps.filter(({ parent }) => parent === undefined);
    assertOneRowPerStep(results, rootSteps);
    return rootSteps.flatMap(({ space }, index) => parse(space, [results[index]]));
  }

  // All other writes change one space.
  assertOneRowPerStep(results, steps);
  return spaces[0] === undefined ? [] : parse(spaces[0], results);
}

function assertOneRowPerStep(rows: readonly unknown[], steps: Write['steps']): void {
  if (rows.length !== steps.length) throw new TypeError('A reply without one row for each step');
}

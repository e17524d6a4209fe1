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
import type { TaskCompletion } from '../query/tasks.js';
import {
  collectPresets,
  getCompletion,
  getReads,
  type CodeWrite,
  type DryRunWrite,
  type ImportWrite,
  type TrialWrite,
  type LeaderTurn,
  type ProbeWrite,
  type WriteAccess,
  type FieldValues,
  type Write,
  type CommittedWrite,
  type WriteTransaction,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Announced } from './announcements.js';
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
 * The request and the successful reply of the operation `write`: docs/protocol.md#writes. A write is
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

/** The keys of a request that depend on its mode. `Write` in query/write.ts explains those without a comment. */
interface ModeKeys extends EncodedWrite {
  /** Asks only for the stored outcome of an earlier attempt. */
  is_probe?: true;
  /** Runs the checks of the write, but stores nothing. */
  is_trial?: true;
  dry_run?: { readonly new_ids: readonly string[] };

  /** The reads that must still have the same results, for a serializable write. */
  reads?: readonly ReturnType<typeof encodeRepeatedRead>[];
  used_fields?: readonly ReturnType<typeof encodeUsedFields>[];
  transaction?: ReturnType<typeof encodeTransaction>;
  /** Is stored with the outcome, and returned in each reply. */
  response?: string;
  open_run?: DryRunWrite['openRun'];

  tasks?: ReturnType<typeof encodeWriteTasks>;
  task_starts?: ReturnType<typeof encodeTaskStarts>;
  traversal_id?: TaskCompletion['traversalId'];
  batch_rows?: TaskCompletion['batchRows'];

  advances_ids?: true;
  keeps_unchanged_authors?: true;
  skips_transitions?: true;
  completes_references?: true;
}

/** `ReplicaSet.write` adds the deadline. */
export interface WriteRequest extends ModeKeys {
  readonly op: 'write';
  /** The hash of the gateway's declaration, by which the node serves the request. */
  readonly hash: string | undefined;
  readonly repeatable_by: string | null;
  /** The idempotency key. */
  readonly request_id: string;
  /** As the change log stores it. */
  readonly author: readonly [subject: string, operation: string, taskDepth?: number];
  /** The hashes of the values that come from the caller's token, by claim. A retry must have the same values. */
  presets?: Readonly<Record<string, string>>;
  /** Set if a written space has constraints. A node that would not test them refuses the write. */
  is_constrained?: true;
  access?: EncodedAccess;
  authors?: Write['authors'];
  turn?: ReturnType<typeof encodeTurn>;
  closes_run?: WriteTransaction['openRunId'];
  keeps_times?: true;
  /** The bucket that stores the outcome. Set only with sharding. */
  readonly bucket?: number;
  /** One finding for each step, or null if the node needs no findings. Set only with sharding. */
  readonly findings?: readonly StepFinding[] | null;
  /** Set if the write stores a reference that can cross buckets, or removes a row that can have such a reference. */
  readonly announced?: Announced;
}

const hasConstraints = ({ constraints }: Space): boolean => constraints.length > 0;

export function buildWriteRequest(write: Write, attempt: WriteAttempt): WriteRequest {
  // All spaces have the same hash of the declaration, so any space will do. If the write changes no space, a read supplies one.
  const anySpace = write.spaces[0] ?? getReads(write)[0]?.read.space;
  const request: WriteRequest = Object.assign(encodeByMode(write), {
    op: 'write' as const,
    hash: anySpace?.declarationHash ?? attempt.author.declarationHash,
    repeatable_by: attempt.repeatableBy,
    request_id: attempt.idempotencyKey,
    author: encodeAuthor(write, attempt.author),
  });

  const presets = hashPresets(write);
  if (presets.length > 0) request.presets = Object.fromEntries(presets);
  if (write.spaces.some(hasConstraints)) request.is_constrained = true;
  if (write.access !== undefined) request.access = encodeAccess(write.access);
  if (write.authors !== undefined) request.authors = write.authors;
  if ('turn' in write && write.turn !== undefined) request.turn = encodeTurn(write.turn, write.reads);
  if ('transaction' in write && write.transaction?.openRunId !== undefined)
    request.closes_run = write.transaction.openRunId;
  if ('keepsTimes' in write && write.keepsTimes) request.keeps_times = true;
  return request;
}

function encodeByMode(write: Write): ModeKeys {
  if (write.mode === 'client') return encodeClientWrite(write);
  if (write.mode === 'code') return encodeCodeWrite(write);
  if (write.mode === 'probe') return { ...encodeComputedWrite(write), is_probe: true };
  if (write.mode === 'dryRun') return encodeDryRun(write);
  if (write.mode === 'import') return encodeImport(write);
  return encodeTrial(write);
}

function encodeComputedWrite(write: CodeWrite | ProbeWrite): ModeKeys {
  const { reads, transaction, enqueued = [], completes, replay } = write;
  const keys: ModeKeys = encodeComputedSteps(write);
  if (replay?.kind === 'response' && replay.encoded !== undefined) keys.response = replay.encoded;
  if (enqueued.length > 0 || completes !== undefined) keys.tasks = encodeWriteTasks(enqueued, completes);
  if (reads.length > 0) {
    keys.reads = reads.map(encodeRepeatedRead);
    keys.used_fields = reads.map(encodeUsedFields);
  }
  if (transaction !== undefined) keys.transaction = encodeTransaction(transaction, write);
  return keys;
}

function encodeCodeWrite(write: CodeWrite): ModeKeys {
  const { enqueued = [], completes } = write;
  const keys = encodeComputedWrite(write);
  const starts = encodeTaskStarts(enqueued);
  if (starts.length > 0) keys.task_starts = starts;
  if (completes?.traversalId !== undefined) keys.traversal_id = completes.traversalId;
  if (completes?.batchRows !== undefined) keys.batch_rows = completes.batchRows;
  return keys;
}

function encodeDryRun(write: DryRunWrite): ModeKeys {
  const { reads, transaction, newIds, openRun } = write;
  const keys: ModeKeys = encodeComputedSteps(write);
  if (reads.length > 0) keys.reads = reads.map(encodeRepeatedRead);
  keys.transaction = encodeTransaction(transaction, write);
  keys.dry_run = { new_ids: newIds.map(({ name }) => name) };
  if (openRun !== undefined) keys.open_run = openRun;
  return keys;
}

function encodeImport(write: ImportWrite): ModeKeys {
  const keys: ModeKeys = encodeImportSteps(write, write.digest);
  if (write.advancesIds) keys.advances_ids = true;
  if (write.keepsUnchangedAuthors) keys.keeps_unchanged_authors = true;
  if (write.skipsTransitions) keys.skips_transitions = true;
  if (write.completesReferences) keys.completes_references = true;
  return keys;
}

function encodeTrial(write: TrialWrite): ModeKeys {
  // The identity of a trial does not matter, because no outcome is stored.
  const keys: ModeKeys = encodeImportSteps(write, 'trial');
  keys.is_trial = true;
  if (write.skipsTransitions) keys.skips_transitions = true;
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
export const maxSubjectLength = 256;
/** In place of the depth of a task: records/tasks/queue.lua. */
const skippedDepth = -1;

function encodeAuthor(write: Write, { subject, operation, skipsTasks }: Author): WriteRequest['author'] {
  const storedSubject = subject.slice(0, maxSubjectLength);
  const completion = getCompletion(write);
  if (completion !== undefined) return [storedSubject, operation, completion.depth];
  return skipsTasks === true ? [storedSubject, operation, skippedDepth] : [storedSubject, operation];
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

function hashPresets(write: Write): readonly (readonly [claim: string, hash: string])[] {
  const presets = 'presets' in write ? write.presets : collectPresets(write.steps);
  const hashesByClaim = Array.from(presets, ([claim, value]) => [claim, hashPreset(value)] as const);
  // The issuer is compared like a preset. It is not a part of stored fingerprints.
  if (write.issuer !== undefined) hashesByClaim.push(['$issuer', hashPreset(write.issuer)]);
  return hashesByClaim;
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

/** The row-level rules that the node evaluates during a write. */
interface EncodedAccess {
  /** The filter of the rows that the caller can see, by space name. */
  readonly read: Readonly<Record<string, RowFilter>>;
  /** The distinct write rules of all steps. */
  readonly write: readonly RowFilter[];
  /** The number of each step's rule in `write`, from 1. An upsert has two numbers: for an update, and for a new row. */
  readonly rows: readonly (number | readonly number[] | undefined)[];
  /** For each step, its cases as numbers in `write`. Absent if no step has cases. */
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
  const fields = parseReplyFields(writeReplySchema, reply, 'write');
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

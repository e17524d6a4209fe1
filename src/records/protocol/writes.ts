import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { Reply } from '../../tarantool/reply.js';
import type { Permissions } from '../model/permissions.js';
import { parseRows, type Columns, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { encodeBookmark } from '../query/bookmark.js';
import type { Author } from '../query/history.js';
import type { RowFilter } from '../query/filter.js';
import {
  collectPresets,
  isComputed,
  newRowOf,
  type Step,
  type StepKind,
  type Write,
  type Written,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { argumentsOf } from './declaration.js';
import { repetitionOf } from './reads.js';
import { columns, list, parseFields } from './replies.js';

/*
 * `records.write`: docs/architecture.md#functions-of-a-node. A retry can reach a gateway or a node of another version, and the
 * stored fingerprint depends on the request. So the encoding of a released write never changes.
 */

interface Operation {
  /** Null for a batch that can have several. */
  readonly space?: string | null;
  readonly operation: string;
  readonly arguments: object;
  /** `place` counts the rows of the write. */
  readonly parent?: { readonly place: number; readonly field: string };
}

/** What a node cannot see about one step, because it is on another shard. */
export interface Finding {
  /** Of the stored row with this id, if the id lacks the sharding key. */
  readonly bucket: number | null;
  /** The fields that refer to no row. */
  readonly missing: readonly string[];
  /** True if it is removed, and a row that the write leaves alone refers to it. */
  readonly is_referenced: boolean;
}

/** Who sends a write, and under which key. */
export interface Attempt {
  readonly idempotencyKey: string;
  /** The only subject that may retry the write; others get IDEMPOTENCY_KEY_REUSED. Null allows all subjects. */
  readonly repeatableBy: string | null;
  /** An error names only what these allow to read. */
  readonly permissions: Permissions;
  readonly author: Author;
}

/** With sharding, it also has the `bucket` that stores its outcome. */
export type WriteRequest = ReturnType<typeof requestOf> & {
  readonly bucket?: number;
  readonly findings?: readonly Finding[] | null;
};

/** `deadline` is wall-clock time, and a fallback: the node prefers the one on its own clock, which the replica set adds. */
export function requestOf(write: Write, { idempotencyKey, repeatableBy }: Attempt, deadline: number) {
  const sender = { repeatable_by: repeatableBy, request_id: idempotencyKey, deadline };
  if (write.isProbe === true) Object.assign(sender, { is_probe: true });
  if (write.isTrial === true) Object.assign(sender, { is_trial: true });
  const [{ access }, reads] = [write, write.reads?.map(repetitionOf)];
  // Older nodes refuse `reads`, even an empty list.
  return Object.assign(
    encodeWrite(write),
    sender,
    access && { access: encodeAccess(access) },
    reads?.[0] && { reads },
  );
}

/** The limit of OpenID Connect. Each change of a row stores it. */
const maxSubjectLength = 255;

/** Older nodes ignore the author and the extras. */
export function writeArgumentsOf(
  write: Write,
  request: WriteRequest,
  { subject, operation }: Author,
): readonly unknown[] {
  const { spaces, reads } = write;
  const [, options = null, hash = null] = argumentsOf(spaces[0] ?? reads?.[0]?.read.space, request);
  const args = [request, options, hash, [subject.slice(0, maxSubjectLength), operation]];
  const extras = encodeExtras(write);
  return Object.keys(extras).length > 0 ? [...args, extras] : args;
}

/** 96 bits. The outcome keeps no value of a claim, which an erasure would miss. */
const hashPreset = (value: StoredValue): string =>
  createHash('sha256')
    .update(JSON.stringify(value?.toString() ?? null))
    .digest('base64')
    .slice(0, 16);

function encodeExtras({ steps, presets = collectPresets(steps), advancesIds, keepsTimes }: Write): object {
  const hashes = Array.from(presets, ([claim, value]) => [claim, hashPreset(value)]);
  return {
    ...(hashes.length > 0 && { presets: Object.fromEntries(hashes) }),
    ...(advancesIds === true && { advances_ids: true }),
    ...(keepsTimes === true && { keeps_times: true }),
  };
}

/** Equal rules of steps are sent once. `rows` has the number of each step's rule, from 1; for an upsert, a list of two. */
export function encodeAccess({ read, write }: NonNullable<Write['access']>) {
  const distinct = new Map<string, { rule: RowFilter; number: number }>();
  const numberOf = (rule: RowFilter): number => {
    const text = JSON.stringify(rule);
    const known = distinct.get(text) ?? { rule, number: distinct.size + 1 };
    distinct.set(text, known);
    return known.number;
  };
  const rows = write.map((rules) => rules.map(numberOf)).map((each) => (each.length > 1 ? each : each[0]));
  return { read, write: [...distinct.values()].map(({ rule }) => rule), rows };
}

/** The fingerprint is that of the write without its presets, as in version 0.5. The node compares these by themselves. */
function withoutPresets(write: Write): { readonly given: Operation } | null {
  if (!write.steps.some((step) => 'given' in step)) return null;
  const steps = write.steps.map((step) =>
    'values' in step ? { ...step, values: step.given ?? step.values } : step,
  );
  return { given: encodeGiven({ ...write, steps }) };
}

/** A change has the value of its row, or null. So only that choice is sent, and only where it is not that of the row before. */
function encodeUpserts(steps: readonly Step<'upsert'>[]): object {
  const runs: { count: number; readonly changes: Readonly<Record<string, boolean>> }[] = [];
  for (const { changes } of steps) {
    const [last, names] = [runs.at(-1), Object.keys(changes)];
    const isSame = (name: string) => last?.changes[name] === (changes[name] !== null);
    if (last && Object.keys(last.changes).length === names.length && names.every(isSame)) last.count += 1;
    else
      runs.push({
        count: 1,
        changes: Object.fromEntries(names.map((name) => [name, changes[name] !== null])),
      });
  }
  return {
    by: steps[0]?.by.map(({ name }) => name),
    rows: steps.map(({ values }) => withoutTrailingNulls(values)),
    items: runs,
  };
}

const stepArguments: { readonly [Kind in StepKind]: (step: Step<Kind>) => object } = {
  add: ({ values }) => ({ rows: [withoutTrailingNulls(values)] }),
  update: ({ id, changes, increment, expected }) =>
    increment ? { id, changes, increment, expected } : { id, changes, expected },
  // Older nodes refuse `expected`, even an empty one.
  remove: ({ id, expected }) => (Object.keys(expected).length > 0 ? { id, expected } : { id }),
  upsert: (step) => encodeUpserts([step]),
};

const operationOf = <Kind extends StepKind>(step: Step<Kind>): Operation => ({
  space: step.space.name,
  operation: step.kind,
  arguments: stepArguments[step.kind](step),
});

/** A node that does not have the newest fields yet accepts a row without them. */
const withoutTrailingNulls = (values: readonly StoredValue[]): readonly StoredValue[] =>
  values.slice(0, values.findLastIndex((value) => value !== null) + 1);

const batchOf = (writes: readonly Operation[]): Operation => ({ operation: 'batch', arguments: { writes } });

/** `place` is that of the step. */
const withParent = (operation: Operation, { parent }: Step, place: number): Operation =>
  parent ? { ...operation, parent: { place: place - parent.distance, field: parent.field.name } } : operation;

/** The steps have one kind, space and parent. `place` is that of the first. */
function encodeList(steps: readonly Step[], place: number): Operation {
  const [first] = steps;
  if (first === undefined) throw new TypeError('A write without steps');
  const named = (operation: string, args: object) =>
    withParent({ space: first.space.name, operation, arguments: args }, first, place);
  if (first.kind === 'add')
    return named('add', { rows: steps.map((step) => withoutTrailingNulls(newRowOf(step) ?? [])) });
  if (first.kind === 'upsert')
    return named('upsert', encodeUpserts(steps.filter((step) => step.kind === 'upsert')));
  return named(`${first.kind}_many`, { items: steps.map((step) => operationOf(step).arguments) });
}

function encodeGiven({ origin, steps }: Write): Operation {
  if (origin.kind === 'row' && steps[0] !== undefined) return operationOf(steps[0]);
  if (origin.kind !== 'sequence') return encodeList(steps, 0);
  let end = 0;
  const writes = origin.lists.map(({ size }) => {
    end += size;
    return encodeList(steps.slice(end - size, end), end - size);
  });
  return { operation: 'sequence', arguments: { writes } };
}

/** `identity` identifies a retry instead of `arguments`, if these were computed. */
function encodeWrite(
  write: Write,
): Operation & { readonly identity: string | null; readonly omits_rows?: true } {
  const { origin, spaces, steps, digest } = write;
  if (digest !== undefined) return { ...encodeGiven(write), identity: digest, omits_rows: true };
  if (!isComputed(origin))
    return Object.assign(encodeGiven(write), { identity: null }, withoutPresets(write));
  const names = spaces.map(({ name }) => name);
  const identity = JSON.stringify([
    origin.name,
    origin.kind === 'resolver' ? origin.args : [origin.args, names],
  ]);
  if (origin.kind === 'resolver')
    return { space: names[0] ?? null, ...batchOf(steps.map(operationOf)), identity };
  // A stored reply names no spaces, and a retry can have other steps. But a reply is nested like its request. So each step is
  // a batch with one place for each space, and the other places are empty. A batch without places marks a failure.
  const placed = steps.map((step, place) =>
    batchOf(
      names.map((name) =>
        name === step.space.name ? withParent(operationOf(step), step, place) : batchOf([]),
      ),
    ),
  );
  return { space: null, ...batchOf(origin.hasFailed ? [batchOf([])] : placed), identity };
}

const writtenFields = z.compile(
  z.object({
    rows: list,
    applied_at: z.number(),
    shard: z.string().optional(),
    added: z.array(z.number()).optional(),
    /** By the names of the spaces. */
    columns: z.record(z.string(), columns).optional(),
  }),
);

/** For the status `ok`. @throws TypeError for a malformed reply */
export function parseWritten(reply: Reply, write: Write, requestId: string): Written {
  const {
    rows,
    applied_at: appliedAt,
    shard,
    added = [],
    columns: orders,
  } = parseFields(writtenFields, reply, 'records.write');
  return {
    rows: write.digest === undefined ? rowsOf(rows, write, orders) : [],
    added,
    bookmark: encodeBookmark({ requestId, appliedAt, shard }),
  };
}

function rowsOf(
  given: readonly unknown[],
  { origin, spaces, steps }: Write,
  orders?: Readonly<Record<string, Columns>>,
): readonly Row[] | null {
  const parse = (space: Space, rows: unknown) => parseRows(space, rows, orders?.[space.name]);
  if (origin.kind === 'operation') {
    if (!given.every(Array.isArray)) throw new TypeError('A reply to a batch without a list for each step');
    if (given[0]?.length === 0) return null;
    return given.flatMap((places) => spaces.flatMap((space, at) => parse(space, places[at])));
  }
  const roots = origin.kind === 'sequence' ? steps.filter(({ parent }) => parent === undefined) : steps;
  if (origin.kind !== 'resolver' && given.length !== roots.length)
    throw new TypeError('A reply without one row for each step');
  if (origin.kind === 'sequence') return roots.flatMap(({ space }, at) => parse(space, [given[at]]));
  const rows = origin.kind === 'resolver' ? given.flat() : given;
  return spaces[0] === undefined ? [] : parse(spaces[0], rows);
}

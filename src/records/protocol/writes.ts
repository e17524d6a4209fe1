import { hash } from 'node:crypto';
import { z } from 'zod';
import type { Reply } from '../../tarantool/reply.js';
import type { Permissions } from '../model/permissions.js';
import { parseRows, type Row } from '../model/row.js';
import { encodeBookmark } from '../query/bookmark.js';
import { isComputed, type Step, type StepKind, type Write, type Written } from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { list, parseFields } from './replies.js';

/*
 * `records.write`: docs/architecture.md#functions-of-a-node. A retry can reach a gateway or a node of another version, and the
 * stored fingerprint depends on the request. So the encoding of a released write never changes.
 */

interface Operation {
  /** Null for a batch that can have several. */
  readonly space?: string | null;
  readonly operation: string;
  readonly arguments: object;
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
}

/** With sharding, it also has the `bucket` that stores its outcome. */
export type WriteRequest = ReturnType<typeof requestOf> & {
  readonly bucket?: number;
  readonly findings?: readonly Finding[] | null;
};

/** `deadline` is wall-clock time, and a fallback: the node prefers the one on its own clock, which the replica set adds. */
export function requestOf(write: Write, { idempotencyKey, repeatableBy }: Attempt, deadline: number) {
  const sender = { repeatable_by: repeatableBy, request_id: idempotencyKey, deadline };
  return Object.assign(encodeWrite(write), sender, write.access && { access: encodeAccess(write.access) });
}

/** Equal rules of steps are sent once. `rows` has the number of each step's rule, from 1. */
function encodeAccess({ read, write }: NonNullable<Write['access']>) {
  const texts = write.map((rule) => JSON.stringify(rule));
  const distinct = new Map(write.map((rule, at) => [texts[at], rule]));
  const order = [...distinct.keys()];
  return { read, write: [...distinct.values()], rows: texts.map((text) => order.indexOf(text) + 1) };
}

/** Presets come from the token, and a retry can have another. Null without any, so that the arguments identify the retry. */
function identityOfGiven(write: Write): string | null {
  if (!write.steps.some((step) => 'given' in step)) return null;
  const rows = write.steps.map((step) =>
    step.kind === 'add' ? withoutTrailingNulls(step.given ?? step.values) : null,
  );
  return hash('sha256', JSON.stringify(rows), 'base64');
}

const stepArguments: { readonly [Kind in StepKind]: (step: Step<Kind>) => object } = {
  add: ({ values }) => ({ rows: [withoutTrailingNulls(values)] }),
  update: ({ id, changes, increment, expected }) =>
    increment ? { id, changes, increment, expected } : { id, changes, expected },
  // Older nodes refuse `expected`, even an empty one.
  remove: ({ id, expected }) => (Object.keys(expected).length > 0 ? { id, expected } : { id }),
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

function encodeGiven({ origin, steps }: Write): Operation {
  const [first] = steps;
  if (first === undefined) throw new TypeError('A write without steps');
  if (origin.kind === 'row') return operationOf(first);
  const space = first.space.name;
  const rows = steps.flatMap((step) => (step.kind === 'add' ? [withoutTrailingNulls(step.values)] : []));
  if (rows.length > 0) return { space, operation: 'add', arguments: { rows } };
  const items = steps.map((step) => operationOf(step).arguments);
  return { space, operation: `${first.kind}_many`, arguments: { items } };
}

/** `identity` identifies a retry instead of `arguments`, if these were computed. */
function encodeWrite(write: Write): Operation & { readonly identity: string | null } {
  const { origin, spaces, steps } = write;
  if (!isComputed(origin)) return Object.assign(encodeGiven(write), { identity: identityOfGiven(write) });
  const names = spaces.map(({ name }) => name);
  const identity = JSON.stringify([
    origin.name,
    origin.kind === 'resolver' ? origin.args : [origin.args, names],
  ]);
  if (origin.kind === 'resolver')
    return { space: names[0] ?? null, ...batchOf(steps.map(operationOf)), identity };
  // A stored reply names no spaces, and a retry can have other steps. But a reply is nested like its request. So each step is
  // a batch with one place for each space, and the other places are empty. A batch without places marks a failure.
  const placed = steps.map((step) =>
    batchOf(names.map((name) => (name === step.space.name ? operationOf(step) : batchOf([])))),
  );
  return { space: null, ...batchOf(origin.hasFailed ? [batchOf([])] : placed), identity };
}

const writtenFields = z.compile(
  z.object({ rows: list, applied_at: z.number(), shard: z.string().optional() }),
);

/** For the status `ok`. @throws TypeError for a malformed reply */
export function parseWritten(reply: Reply, write: Write, requestId: string): Written {
  const { rows, applied_at: appliedAt, shard } = parseFields(writtenFields, reply, 'records.write');
  return { rows: rowsOf(rows, write), bookmark: encodeBookmark({ requestId, appliedAt, shard }) };
}

function rowsOf(given: readonly unknown[], { origin, spaces, steps }: Write): readonly Row[] | null {
  if (origin.kind === 'operation') {
    if (!given.every(Array.isArray)) throw new TypeError('A reply to a batch without a list for each step');
    if (given[0]?.length === 0) return null;
    return given.flatMap((places) => spaces.flatMap((space, at) => parseRows(space, places[at])));
  }
  if (origin.kind !== 'resolver' && given.length !== steps.length)
    throw new TypeError('A reply without one row for each step');
  const rows = origin.kind === 'resolver' ? given.flat() : given;
  return spaces[0] === undefined ? [] : parseRows(spaces[0], rows);
}

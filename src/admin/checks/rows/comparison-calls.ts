/* The calls with which `check` compares the rows of nodes: records/comparison/comparison.lua. */
import { z } from 'zod';
import { systemClock } from '../../../base/clock.js';
import type { TarantoolNode } from '../../../tarantool/node.js';
import { sendRequest } from '../../../tarantool/operations.js';
import { parseAs } from '../../../tarantool/node-status.js';

/** A part of the primary index of a space. Its bounds are keys that a node has encoded. */
export interface RowRange {
  /** The stored name. */
  readonly space: string;
  /** The range begins after this key, or at the first row. */
  readonly after?: string | undefined;
  /** The range ends with this key, or at the last row. */
  readonly last?: string | undefined;
}

const countedSpaceSchema = z
  .object({
    name: z.string(),
    declared_name: z.string().optional(),
    is_vinyl: z.boolean(),
    is_readable: z.boolean(),
    count: z.number().optional(),
  })
  .transform(({ name, declared_name, is_vinyl, is_readable, count }) => ({
    name,
    /** The name that the operator knows. */
    title: declared_name ?? name,
    isVinyl: is_vinyl,
    /** False for the undeclared spaces of other programs, whose keys the gateway's user may not learn. */
    isReadable: is_readable,
    /** Undefined in vinyl, and while counting would block the node. */
    count,
  }));
export type CountedSpace = z.output<typeof countedSpaceSchema>;

export const countsSchema = z
  .object({ spaces: z.array(countedSpaceSchema) })
  .transform(({ spaces }) => spaces);

/** Covers the first rows of a range. If further rows follow, `last` is the key of the last covered row. */
export const checksumSchema = z.object({
  checksum: z.string(),
  count: z.number(),
  last: z.string().optional(),
});

export const rowListSchema = z
  .object({
    rows: z.array(z.tuple([z.string(), z.string()])),
    is_cut: z.boolean(),
    write_count: z.number().optional(),
  })
  .transform(({ rows, is_cut, write_count }) => ({
    /** The checksum of each row, by its key as the operator would write it. */
    checksums: new Map(rows),
    /** True if the range has further rows. */
    isCut: is_cut,
    /** Only in vinyl: the number of writes to the space that this node had committed at the mark. */
    writeCount: write_count,
  }));
export type RowList = z.output<typeof rowListSchema>;

export type ComparisonRequest =
  | { readonly compare: 'count' }
  | { readonly compare: 'checksum'; readonly range: RowRange }
  /** Makes each node list a range, or count its rows, when the mark reaches it. Only the leader accepts this request. */
  | { readonly compare: 'mark'; readonly id: string; readonly range?: RowRange | undefined }
  /** Has no result if the mark does not reach the node within `maxLagSeconds`. */
  | { readonly compare: 'collect'; readonly id: string };

/** MAX_WAIT_SECONDS of comparison.lua. */
export const maxLagSeconds = 5;
const timeoutMs = 1_000 * maxLagSeconds + 3_000;

/** A node cannot serve one request, but can serve others. */
export class ComparisonRefusedError extends Error {}

/** Rejects with ComparisonRefusedError, or with NodeError if the node does not reply. */
export async function callComparison<Result>(
  node: TarantoolNode,
  request: ComparisonRequest,
  schema: z.ZodType<Result>,
): Promise<Result> {
  // MessagePack has no `undefined`.
  const keys: object = JSON.parse(JSON.stringify(request));
  const reply = await sendRequest(node, { op: 'compare', ...keys }, systemClock.now() + timeoutMs);
  if (typeof reply['problem'] === 'string') throw new ComparisonRefusedError(reply['problem']);
  return parseAs(schema, reply['result'], `the result of ${request.compare}`);
}

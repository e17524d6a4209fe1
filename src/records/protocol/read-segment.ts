import { setTimeout as delay } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import type { Clock } from '../../clock.js';
import { ClusterUnavailableError, NotAvailableError, OverloadedError } from '../../replicaset/errors.js';
import type { ReplicaSet } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { rowClassOf } from '../model/row.js';
import type { Space } from '../model/space.js';
import { parsePosition, type Position } from '../query/position.js';
import type { Segment } from '../store/changes/segment.js';
import type { TextTest } from '../store/changes/text-tests.js';

/** See changes/read.lua. `wait` is in seconds. */
export interface SegmentRequest {
  readonly from?: number;
  readonly wait?: number;
}

export interface LogSource {
  readonly replicaSet: Pick<ReplicaSet, 'read'>;
  readonly clock: Clock;
  /** True if the subscribers follow links to other shards. For all others, a link is a gap. */
  readonly isShard?: boolean;
  /** Resolves to true if the gateway serves another declaration now. Waits while that is being decided. */
  readonly isReplaced?: (() => Promise<boolean>) | undefined;
}

/** A call is repeated then. If another node leads sooner, the router repeats it at once. */
const callTimeoutMs = 5_000;
const retryDelayMs = 100;
/** Of the objects of an entry, beside its values. */
const overheadBytes = 500;

/** Reads from the leader, and tries again for as long as there is none. Rejects like `ReplicaSet.read` otherwise. */
export async function readLog(
  space: Space,
  changes: SegmentRequest | { readonly tests: readonly TextTest[] },
  { replicaSet, clock, isShard, signal }: LogSource & { readonly signal: AbortSignal },
): Promise<Reply> {
  const request = { space: space.name, changes, ...(isShard && { buckets: true }) };
  for (;;) {
    try {
      return await replicaSet.read('records.get', [request], {
        target: { kind: 'leader' },
        deadlineAt: clock.now() + callTimeoutMs,
        signal,
        isBackground: true,
      });
    } catch (error) {
      if (!(error instanceof ClusterUnavailableError || error instanceof OverloadedError)) throw error;
      await delay(retryDelayMs, undefined, { signal });
    }
  }
}

export function parseSegment(space: Space, reply: Reply): Segment {
  if (reply.status === 'rejected') {
    if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
    throw reply.code === 'NOT_RECORDED'
      ? notRecorded(space)
      : new Error(`A read of changes was rejected: ${reply.code}`);
  }
  const { start, entries } = reply;
  if (!Array.isArray(entries)) throw new TypeError('A reply without changes');
  const SpaceRow = rowClassOf(space);
  const rowOf = (values: unknown) => (values == null ? null : new SpaceRow(values));
  const bytes = Math.ceil(Number(reply['bytes']) / entries.length) + overheadBytes;
  return {
    start: positionOf(start),
    entries: entries.map((entry) => {
      const { number, at } = positionOf(entry.slice(1, 3));
      if (entry[3] === 'link')
        return {
          number,
          at,
          previous: null,
          row: null,
          bytes,
          link: { shard: entry[4][0], number: entry[4][1] },
        };
      return { number, at, previous: rowOf(entry[4]), row: rowOf(entry[5]), bytes };
    }),
  };
}

function positionOf(value: unknown): Position {
  const position = parsePosition(value);
  if (position === null) throw new TypeError('A change without a position');
  return position;
}

const notRecorded = ({ name }: Space): GraphQLError =>
  new GraphQLError(
    `The changes of ${name} are not recorded: config.yaml has "changes: false", or it is no replicated memtx space`,
    { extensions: { code: 'CHANGES_NOT_RECORDED' } },
  );

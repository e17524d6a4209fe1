import { isDeepStrictEqual } from 'node:util';
import { replaceBigInt } from '../../base/json.js';
import { homeBucket } from '../../shards/bucket-router.js';
import type { Reply } from '../../tarantool/reply.js';
import { ReadNotRepeatableError } from '../model/errors.js';
import { Row } from '../model/row.js';
import type { DryRunAnswer } from '../protocol/dry-runs.js';
import { buildDerivedKeys } from '../protocol/reads.js';
import { encodeRepeatedRead, parseRowsAndRecordDigests } from '../protocol/repeated-reads.js';
import { callSnapshot, parseSnapshotReply } from '../protocol/snapshots.js';
import { maxRepeatedRows, selectsNoRows, type Read, type ReadKind, type ReadResults } from '../query/read.js';
import { GroupBudget } from './group-budget.js';
import { completeGroups } from './groups.js';
import { skipRows } from './offsets.js';
import type { StoreOperation } from './operation.js';
import { findBucketForRead } from './sharded/row-buckets.js';
import { encodeReadWithBucket } from './sharded/sharded-writes.js';
import type { StoreServices } from './store-services.js';

type Result = ReadResults[ReadKind];

interface AnsweredRead {
  readonly key: string;
  readonly read: Read;
  readonly result: Result;
}

/**
 * Lets code that only reads see the rows of one moment. The first run makes ordinary reads. `verifyRun` then has the leader answer all of
 * them at once: a "snapshot". If a result differs, the code runs again, and reads from that snapshot. Unless it now makes other reads, the
 * second run is final, however often the rows change.
 */
export class SnapshotReader {
  readonly #services: Pick<StoreServices, 'reader' | 'cluster'>;
  readonly #operation: StoreOperation;
  #snapshot = new Map<string, Result>();
  #readsOfRun: AnsweredRead[] = [];
  /** Also has the keys of the reads in flight. */
  #keysOfRun = new Set<string>();
  /** Fails the query, even if its code catches it. */
  #tooManyReadsError: Error | undefined;

  constructor(services: Pick<StoreServices, 'reader' | 'cluster'>, operation: StoreOperation) {
    this.#services = services;
    this.#operation = operation;
  }

  read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  async read(read: Read, operation: StoreOperation): Promise<Result> {
    const { reader } = this.#services;
    if (selectsNoRows(read) || operation.isUnchecked === true) return reader.read(read, operation);
    if (read.kind === 'page' && read.offset !== undefined) {
      if (read.offset > maxRepeatedRows) throw createLongScanError(read);
      return skipRows(read, (fromStart) => this.read<'page'>(fromStart, operation), {});
    }

    // A read that a failed run has left behind must not count for the next run.
    const readsOfRun = this.#readsOfRun;
    const key = JSON.stringify([read.kind, encodeRead(read)], replaceBigInt);
    this.#countRead(key, read);
    const known = this.#snapshot.get(key);
    const result = known === undefined ? await reader.read(read, operation) : known;
    readsOfRun.push({ key, read, result });
    return result;
  }

  /** Ends a run. Resolves to null if it has seen one moment, or else to a read whose result has changed. Rejects like a read. */
  async verifyRun(): Promise<Read | null> {
    if (this.#tooManyReadsError !== undefined) throw this.#tooManyReadsError;

    const readsOfRun = [...this.#readsOfRun];
    this.#readsOfRun = [];
    this.#keysOfRun = new Set();
    if (readsOfRun.every(({ key }) => this.#snapshot.has(key))) return null;

    const distinctReads = new Map(readsOfRun.map(({ key, read }) => [key, read]));
    const answers = parseSnapshotReply(await this.#send([...distinctReads.values()]));
    this.#snapshot = new Map(
      Array.from(distinctReads, ([key, read], index) => [key, this.#parseAnswer(read, answers[index])]),
    );
    const changed = readsOfRun.find(({ key, read, result }) => {
      const present = this.#snapshot.get(key) ?? null;
      return !isDeepStrictEqual(toComparable(read, result), toComparable(read, present));
    });
    return changed?.read ?? null;
  }

  /** Throws for more different reads than the leader would verify, which would parse all of them before it refuses. */
  #countRead(key: string, read: Read): void {
    if (this.#keysOfRun.size === maxRepeatedRows && !this.#keysOfRun.has(key)) {
      this.#tooManyReadsError ??= createLongScanError(read);
      throw this.#tooManyReadsError;
    }
    this.#keysOfRun.add(key);
  }

  #send(reads: readonly Read[]): Promise<Reply> {
    const { home, router } = this.#services.cluster;
    const operation = this.#operation;
    const space = reads[0]?.space;
    if (router === null) return callSnapshot(home, { space, snapshot: reads.map(encodeRead) }, operation);

    const buckets = reads.map((read) => findBucketForRead(read, router.bucketCount));
    const bucket = buckets.find((candidate) => candidate !== null) ?? homeBucket;
    const snapshot = reads.map((read) => encodeReadWithBucket({ read, stepCount: 0 }, router.bucketCount));
    return router.callBucketOwner(bucket, operation, ({ replicaSet }) =>
      callSnapshot(replicaSet, { space, snapshot, bucket }, operation),
    );
  }

  #parseAnswer(read: Read, answer: DryRunAnswer | undefined): Result {
    if (answer === undefined) throw new TypeError('A snapshot without an answer for each read');
    this.#operation.observer?.reportExamined(read.space.name, answer.examined);
    if (read.kind === 'count') return Number(answer.result);
    if (read.kind === 'groups') return completeGroups(read.grouping, answer.groups, new GroupBudget());
    const rows = parseRowsAndRecordDigests(read.space, answer, buildDerivedKeys(read).select);
    return read.kind === 'row' ? (rows[0] ?? null) : { rows, answeredBy: null, position: null };
  }
}

const encodeRead = (read: Read): object => encodeRepeatedRead({ read, stepCount: 0 });

const createLongScanError = ({ space }: Read): Error =>
  new ReadNotRepeatableError({
    reason: 'scan',
    space: space.name,
    max: maxRepeatedRows,
    followsWrites: false,
    codeKind: 'query',
  });

function toComparable({ space, fields = space.fields }: Read, result: Result): unknown {
  const listValues = (row: Row) => fields.map((field) => Row.raw(row, field));
  if (result instanceof Row) return listValues(result);
  if (result === null || typeof result === 'number') return result;
  if ('rows' in result) return result.rows.map(listValues);
  // Some of these are getters, which the JSON of a group would lack.
  const totals = result.map(({ by, count, sum, average, min, max }) => [by, count, sum, average, min, max]);
  return totals.map((values) => JSON.stringify(values, replaceBigInt)).toSorted();
}

import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { BytesExceededError } from '../model/errors.js';
import { toCanonicalIdKey } from '../model/ids.js';
import { readRowId } from '../model/row.js';
import type { Space } from '../model/space.js';
import {
  getRows,
  getRowsOfSpaces,
  type ReadCall,
  type RowsReply,
  type SpaceRequest,
} from '../protocol/read-calls.js';
import type { RowReply } from '../protocol/read-replies.js';
import {
  buildRequestTarget,
  maxIdsPerCall,
  type RequestTarget,
  type RowsRequest,
} from '../protocol/reads.js';
import type { Read } from '../query/read.js';
import { Batcher, settleWithinByteLimit, type PendingRead } from './batcher.js';
import type { StoreOperation } from './operation.js';

interface WantedRow {
  readonly read: Read<'row'>;
  readonly idKey: string | number;
}

type PendingRow = PendingRead<WantedRow, RowReply>;

interface SpaceReads {
  readonly space: Space;
  readonly reads: readonly PendingRow[];
}

/** Sends the reads by id of `CustomCodeReader`. Reads with digests share a call across spaces; any other space has a call of its own. */
export class RowBatcher {
  readonly #replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #target: Pick<RequestTarget, 'buckets'>;
  readonly #batcher: Batcher<WantedRow, RowReply>;

  /** `target` is added to each request. */
  constructor(
    replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>,
    target: Pick<RequestTarget, 'buckets'>,
  ) {
    this.#replicaSet = replicaSet;
    this.#target = target;
    this.#batcher = new Batcher(replicaSet, (reads, call) => this.#readBatch(reads, call));
  }

  read(read: Read<'row'>, operation: StoreOperation): Promise<RowReply> {
    const idKey = toCanonicalIdKey(read.space, read.id);
    return this.#batcher.read(`${read.space.name} ${idKey}`, { read, idKey }, read.mode, operation);
  }

  async #readBatch(reads: readonly PendingRow[], call: ReadCall): Promise<unknown> {
    const groups = groupBySpace(reads);
    const sharesCall = groups.length > 1 && reads.length <= maxIdsPerCall && this.#canShareCall(call);
    const unanswered = sharesCall ? await this.#readTogether(groups, call) : groups;
    const reading = unanswered.map((group) =>
      this.#readSpace(group, call).catch((error: unknown) => {
        for (const { reject } of group.reads) reject(error);
      }),
    );
    return Promise.all(reading);
  }

  #canShareCall({ mode }: ReadCall): boolean {
    return mode.hasDigests === true && this.#target.buckets === undefined;
  }

  /** Resolves to the groups that need a call of their own. That is all groups after an error, which can concern only one space. */
  async #readTogether(groups: readonly SpaceReads[], call: ReadCall): Promise<readonly SpaceReads[]> {
    const requests = groups.map((group) => this.#buildRequest(group));
    const replies = await getRowsOfSpaces(this.#replicaSet, requests, call).catch(() => []);
    const unanswered: SpaceReads[] = [];
    for (const [index, group] of groups.entries()) {
      const reply = replies[index] ?? null;
      if (reply === null) unanswered.push(group);
      else settleReads(group, reply);
    }
    return unanswered;
  }

  /** Splits the reads if they have too many ids, or if the reply is too large. */
  async #readSpace({ space, reads }: SpaceReads, call: ReadCall): Promise<unknown> {
    const readSlice = (from: number, to?: number) =>
      this.#readSpace({ space, reads: reads.slice(from, to) }, call);
    if (reads.length > maxIdsPerCall)
      return Promise.all([readSlice(0, maxIdsPerCall), readSlice(maxIdsPerCall)]);

    let reply: RowsReply;
    try {
      reply = await getRows(this.#replicaSet, this.#buildRequest({ space, reads }), call);
    } catch (error) {
      if (!(error instanceof BytesExceededError) || reads.length === 1) throw error;
      const half = Math.ceil(reads.length / 2);
      return readSlice(0, half).then(() => readSlice(half));
    }
    return settleReads({ space, reads }, reply);
  }

  #buildRequest({ space, reads }: SpaceReads): SpaceRequest<RowsRequest> {
    const ids = reads.map(({ item }) => item.read.id);
    return { space, request: Object.assign(buildRequestTarget(space), { ids }, this.#target) };
  }
}

function groupBySpace(reads: readonly PendingRow[]): readonly SpaceReads[] {
  const groups = new Map<Space, { readonly space: Space; readonly reads: PendingRow[] }>();
  for (const pending of reads) {
    const { space } = pending.item.read;
    const group = groups.get(space) ?? { space, reads: [] };
    group.reads.push(pending);
    groups.set(space, group);
  }
  return [...groups.values()];
}

function settleReads({ space, reads }: SpaceReads, { rows, buckets, stamp, bytes }: RowsReply): void {
  const found = new Map(rows.map((row) => [toCanonicalIdKey(space, readRowId(space, row)), row]));
  const averageBytes = bytes / reads.length;
  for (const read of reads) {
    const row = found.get(read.item.idKey) ?? null;
    settleWithinByteLimit(read, { row, buckets, stamp }, averageBytes);
  }
}

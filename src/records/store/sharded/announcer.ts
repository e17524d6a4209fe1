import type { Clock } from '../../../base/clock.js';
import { chooseBackoffMs } from '../../../client/backoff.js';
import { sleep } from '../../../client/time.js';
import { ClusterUnavailableError, formatWait } from '../../../replicaset/errors.js';
import type { ReplicaSetRequestOptions } from '../../../replicaset/replica-set.js';
import type { BucketRouter } from '../../../shards/bucket-router.js';
import { BucketSet } from '../../../shards/bucket-set.js';
import { Scatter } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import type { Space } from '../../model/space.js';
import {
  parseAnnounceReply,
  type Announced,
  type AnnouncementToken,
  type AnnounceRequest,
  type EncodedRow,
} from '../../protocol/announcements.js';
import type { StoredValue } from '../../values/stored-value.js';

/*
 * Keeps a removal, and a write that refers to its row from another bucket, from both succeeding. Each is the "opposite" of the other,
 * and both take the same four steps:
 *
 * 1. Have a token of the shard that will commit the write. Any earlier reply of its leader to an announcement has one.
 * 2. Announce the write to the buckets in which its opposite would commit. Their leaders remember the row, and reply when the opposite
 *    writes that they are committing have ended.
 * 3. Read these buckets (findings.ts): does the referenced row exist, or does a row refer to the removed row?
 * 4. Send the write with its findings and the token. The leader refuses it if its opposite was announced since the token, and the
 *    sender starts again. So does a leader that cannot tell: after an election, or if a bucket of the write has arrived since.
 *
 * Suppose that two opposite writes succeed. Neither has read the other, so each was announced before the other committed. Neither was
 * refused, so each was announced before the other had its token. But each had its token before it was announced: a contradiction.
 *
 * Nothing is locked, and no clock takes part, so a sender that dies leaves nothing to clean up. Writes that refer to the same row do not
 * affect each other. records/write/announcements.lua is the part of the leader.
 */

/** A row that a write refers to, or removes. */
export interface AnnouncedRow {
  readonly space: Space;
  readonly id: StoredValue;
  /** The buckets in which the opposite write can commit. Null stands for all buckets. */
  readonly buckets: readonly (number | null)[];
}

export interface AnnouncedRows {
  readonly references: readonly AnnouncedRow[];
  readonly removals: readonly AnnouncedRow[];
}

/** Returns the key `announced` for a write that goes to the shard with this name. */
export type Announcement = (shardName: string) => Announced;

/** The state of a write that a shard has refused for its token. */
interface Refusal {
  readonly shardName: string;
  /** The number of earlier refusals of the write. */
  readonly retries: number;
  /** Monotonic milliseconds. */
  readonly startedAt: number;
  readonly hasRemovals: boolean;
}

const backoffLimits = { firstMs: 1, maxMs: 50 };
/** Far longer than the attempt of a write, and far shorter than its deadline. */
const maxRemovalPauseMs = 250;

/**
 * Two opposite writes can refuse each other, so the removal gives way. It waits for two to three times as long as it has taken so far,
 * which is enough for an attempt of the other write.
 */
function choosePauseMs({ retries, startedAt, hasRemovals }: Refusal, now: number): number {
  if (hasRemovals) return Math.min(now - startedAt, maxRemovalPauseMs / 3) * (2 + Math.random());
  return retries === 0 ? 0 : chooseBackoffMs(retries - 1, backoffLimits);
}

const tokenRequest: AnnounceRequest = { op: 'announce', hash: undefined, references: [], removals: [] };

const encodeRow = ({ space, id }: AnnouncedRow): EncodedRow => ({ space: space.name, id });

export class Announcer {
  readonly #router: BucketRouter;
  readonly #clock: Clock;
  /** The latest token by the name of its shard. The map is replaced and never changed, so a write can keep it. */
  #tokens: ReadonlyMap<string, AnnouncementToken> = new Map();

  constructor(router: BucketRouter, clock: Clock) {
    this.#router = router;
    this.#clock = clock;
  }

  /** Resolves when the findings of a write may be read: to null if it has no rows to announce. Rejects like a read. */
  async announce(rows: AnnouncedRows, options: ReplicaSetRequestOptions): Promise<Announcement | null> {
    const allRows = [...rows.references, ...rows.removals];
    if (allRows[0] === undefined) return null;

    const earlierTokens = this.#tokens;
    const encoded = { references: rows.references.map(encodeRow), removals: rows.removals.map(encodeRow) };
    const request: AnnounceRequest = { op: 'announce', hash: allRows[0].space.declarationHash, ...encoded };
    const buckets = allRows.flatMap((row) => row.buckets);
    const wanted = buckets.every((bucket) => bucket !== null)
      ? BucketSet.of(buckets)
      : this.#router.map.allBuckets;

    const scatter = new Scatter(this.#router, options, ({ shard }) => this.#send(shard, request, options));
    await scatter.readBuckets(wanted, null);
    return (shardName) => ({ ...encoded, token: earlierTokens.get(shardName) ?? null });
  }

  /**
   * Resolves when a refused write can start again, with a new token. Rejects like a read, or with ClusterUnavailableError if the write
   * has no time left.
   */
  async prepareRetry(refusal: Refusal, options: ReplicaSetRequestOptions): Promise<void> {
    const now = this.#clock.now();
    const pauseMs = choosePauseMs(refusal, now);
    if (now + pauseMs >= options.deadlineAt) throw this.#createUnavailableError(refusal);
    if (pauseMs > 0) await sleep(pauseMs);

    const shard = this.#router.shards.all.find(({ name }) => name === refusal.shardName);
    if (shard === undefined) return;
    await this.#send(shard, tokenRequest, options).catch(this.#router.ignoreIfRemoved(shard));
  }

  async #send(
    shard: Shard,
    request: AnnounceRequest,
    { deadlineAt, signal = null }: ReplicaSetRequestOptions,
  ): Promise<{ readonly buckets: string }> {
    const reply = await shard.replicaSet.read(request, { target: { kind: 'leader' }, deadlineAt, signal });
    const { token, buckets } = parseAnnounceReply(reply);
    this.#tokens = new Map(this.#tokens).set(shard.name, token);
    return { buckets };
  }

  #createUnavailableError({ startedAt }: Refusal): ClusterUnavailableError {
    const { term, leader, previousLeader } = this.#router.home.view;
    const waitedMs = Math.round(this.#clock.now() - startedAt);
    const summary = `For ${formatWait(waitedMs)}, other requests have tried to remove a row that this write refers to, or to refer to a row that it removes`;
    return new ClusterUnavailableError({ summary, term, lastLeader: leader ?? previousLeader, waitedMs });
  }
}

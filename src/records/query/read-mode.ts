import { BadInputError } from '../../base/errors.js';
import type { ReadTarget } from '../../replicaset/replica-set.js';
import { decodeBookmark, type Bookmark } from './bookmark.js';

/** The argument `read` of a query. */
export interface ReadModeArgument {
  readonly consistency?: 'LEADER' | 'LINEARIZABLE' | 'REPLICA' | null;
  readonly node?: string | null;
  readonly bookmark?: string | null;
}

/** The consistency that a Tarantool node verifies before it replies: see read/consistency.lua. */
export type Assurance = 'leader' | 'linearizable' | 'any';

/** Which node serves a read, and how fresh it must be. */
export interface ReadMode {
  readonly target: ReadTarget;
  readonly assurance: Assurance;
  /** The token of a write that the result must include. Always null for the leader, which has all acknowledged writes. */
  readonly bookmark: Bookmark | null;
  /** True if the node also returns a hash of each row, by which a later write can verify that the row is unchanged. */
  readonly hasDigests?: true;
  /**
   * Asks for a "stamp" in each reply, which tells where the change logs of the spaces in `names` ended. `key` is the precomputed batching
   * key of this mode.
   */
  readonly logs?: { readonly names: readonly string[]; readonly key: string };
}

export const leaderMode: ReadMode = { target: { kind: 'leader' }, assurance: 'leader', bookmark: null };
/** The mode for reads that a later write repeats in its transaction, to detect concurrent changes. */
export const repeatableMode: ReadMode = { ...leaderMode, hasDigests: true };
const linearizableMode: ReadMode = { ...leaderMode, assurance: 'linearizable' };

/**
 * True if a list in this mode must fit one call. Such a list has a budget of examined rows. Any other list is limited by its deadline,
 * and by its caller's share of the node's time.
 */
export const isBudgeted = ({ assurance }: ReadMode): boolean => assurance === 'linearizable';

/** True if a node must answer each list in this mode by itself: for its budget, or because a commit repeats that list. */
export const needsSingleLists = (mode: ReadMode): boolean => mode.hasDigests === true || isBudgeted(mode);

const maxStampedModes = 1_000;
const stampedModes = new Map<string, ReadMode>();

/**
 * Returns the mode that reads from the leader with a stamp of these spaces. Modes are cached, because thousands of live
 * queries use the same few modes.
 */
export function getStampedMode(names: readonly string[]): ReadMode {
  const key = `logs ${names.join()}`;
  const mode = stampedModes.get(key) ?? { ...leaderMode, logs: { names, key } };
  if (stampedModes.size < maxStampedModes) stampedModes.set(key, mode);
  return mode;
}

/**
 * Parses the argument `read`. Whether a named node exists is checked later, when the read is routed.
 * @throws BadInputError
 */
export function parseReadMode(read: ReadModeArgument | null | undefined): ReadMode {
  const consistency = read?.consistency ?? 'LEADER';
  const bookmark = read?.bookmark == null ? null : decodeBookmark(read.bookmark, 'read.bookmark');
  if (read?.node != null) {
    if (consistency === 'LINEARIZABLE') {
      throw new BadInputError('read.node', 'must not be given together with consistency LINEARIZABLE');
    }
    return { target: { kind: 'node', name: read.node }, assurance: 'any', bookmark };
  }
  switch (consistency) {
    case 'LEADER':
      return leaderMode;
    case 'LINEARIZABLE':
      return linearizableMode;
    case 'REPLICA':
      return { target: { kind: 'replica' }, assurance: 'any', bookmark };
    default:
      return consistency satisfies never;
  }
}

/** Keeps a read of any follower on the node that has its moment. */
export function preferNode(mode: ReadMode, node: string): ReadMode {
  return mode.target.kind === 'replica' ? { ...mode, target: { kind: 'replica', preferred: node } } : mode;
}

/** Returns a string that identifies a mode, for batching: only reads in the same mode can share a call. */
export function toReadModeKey({ target, assurance, bookmark, hasDigests, logs }: ReadMode): string {
  if (logs !== undefined) return logs.key;
  if (hasDigests) return 'digests';
  // The fast path for most reads.
  if (target.kind === 'leader' && bookmark === null) return assurance;
  let node = target.kind === 'node' ? target.name : null;
  if (target.kind === 'replica') node = target.preferred ?? null;
  return JSON.stringify([
    target.kind,
    node,
    assurance,
    bookmark?.requestId,
    bookmark?.appliedAt,
    bookmark?.shard,
  ]);
}

import type { NodeStatus } from '../tarantool/node-status.js';

/**
 * One fact about one node.
 *
 * | kind | meaning |
 * | --- | --- |
 * | `answered` | the node sent its status, directly or through the node `via` |
 * | `unreachable` | its connection is refused or broken (`isDisconnected`), or it was silent for a whole poll timeout |
 * | `refused` | it rejected a write as read-only, so it did not lead at that moment |
 */
export type Observation = {
  readonly node: string;
  /** The revision of the state when the poll or write was sent. */
  readonly asOf: number;
  /** For how long the poll was in flight; absent if no poll was. */
  readonly waitedMs?: number;
} & (
  | { readonly kind: 'answered'; readonly status: NodeStatus; readonly via?: string | undefined }
  | {
      readonly kind: 'unreachable';
      readonly problem: string;
      readonly refusesPassword?: true;
      readonly isDisconnected?: true;
    }
  | { readonly kind: 'refused'; readonly reason: string }
);

/** The time of an observation, on both clocks. */
export interface ObservationTime {
  /** Monotonic milliseconds. */
  readonly now: number;
  readonly date: Date;
}

import type { OperationDefinitionNode } from 'graphql';
import type { ContentionTally } from './contention-tally.js';

/** Request headers, of which `traceparent` and `tracestate` name a trace (https://www.w3.org/TR/trace-context/). */
export type TraceContext = Readonly<Record<string, string | string[] | undefined>>;

/** A request to an HTTP route of the project. The name and the method are declared, so they can be labels. */
export interface ObservedRoute {
  readonly name: string;
  readonly method: string;
  /** The status of the response; 0 until the request is completed. */
  readonly status: number;
}

/** One GraphQL operation as observers see it; its fields are filled in while it is processed. */
export interface ObservedOperation {
  readonly requestId: string;
  readonly transport: string;
  /** The subject of the token, else the address of the client. */
  readonly subject: string;
  /** Null on transports without headers. */
  readonly traceContext: TraceContext | null;
  /** When the operation has begun, on the monotonic clock. Its deadline counts from then. */
  readonly startedAt: number;
  /** The time from the arrival of its request until then. It is a part of the duration. */
  readonly queuedMs: number;
  /** The GraphQL document; null until it is known. */
  readonly text: string | null;
  /** Null until the document is parsed and validated. */
  readonly definition: OperationDefinitionNode | null;
  /** Set for a request to a route, which has no document. */
  readonly route?: ObservedRoute | null;
  /** True once the operation has passed every check, such as limits and permissions, and may be executed. */
  readonly isAdmitted: boolean;
  /** Absent unless it has waited for a turn, or its custom code has met other writes. */
  readonly contention?: ContentionTally | undefined;
}

export interface OperationResult {
  readonly durationMs: number;
  /** The codes of all errors in the response, in order; errors in events of a subscription are reported per event. */
  readonly codes: readonly string[];
}

/** Describes a database read by the names in config.yaml, without any values. See docs/slow-requests.md. */
export interface ReadDescription {
  /** The space that was read. */
  readonly space: string;
  /** The kind of read: a page of rows, a count, or an aggregation. */
  readonly read: string;
  readonly filter: readonly string[];
  readonly order: readonly string[];
  readonly rowsExamined: number;
  /** How a node has read the rows. Null if the read has examined hardly more rows than it returned. */
  readonly plan: string | null;
  /** An index that would make the read cheaper; null if the nodes suggest none. */
  readonly missingIndex: {
    readonly space: string;
    readonly fields: readonly string[];
    /** What to add to config.yaml to get the index. */
    readonly declare: string;
  } | null;
}

/** A finished database read. Its description is built only on demand. */
export interface ObservedRead {
  readonly rowsExamined: number;
  describe(): ReadDescription;
}

/** One execution of a live query. */
export interface ObservedLiveRun {
  /** Whether the result differs from the previous one; `repeated` if it was not published, as during a failover. */
  readonly outcome: 'changed' | 'unchanged' | 'repeated';
  /** The space whose change has caused the run. Null for any other cause, such as a new subscriber. */
  readonly cause: string | null;
  readonly durationMs: number;
}

/**
 * Why the gateway could not tell whether a change concerns an operation: docs/live.md#cost.
 *
 * - `many_rows`: the changed row is linked to too many rows.
 * - `collation`: a relation has a string key in an existing space, whose index can have a collation.
 * - `error`: the linked rows could not be read, as during a failover, or for lack of an index.
 * - `backlog`: the gateway is too far behind the writes.
 * - `gap`: the change log has a gap, as after a restore.
 */
export const wideWatchReasons = ['many_rows', 'collation', 'error', 'backlog', 'gap'] as const;

export type WideWatchReason = (typeof wideWatchReasons)[number];

/** Passes the reads and waits of one operation on to its observers. */
export interface StoreObserver extends Pick<ContentionObserver, 'reportTurnWait'> {
  reportExamined(space: string, rows: number): void;
  reportRead(read: ObservedRead, durationMs: number): void;
  /** Like the next method, only needed for live queries and subscriptions. */
  reportLiveRun?(run: ObservedLiveRun): void;
  reportWideWatch?(space: string, reason: WideWatchReason): void;
}

/** Follows every operation on every transport: each is received once and completed once. No callback may throw. */
export interface OperationObserver {
  /** Called when an operation arrives, before its document is known. */
  readonly received?: (operation: ObservedOperation) => void;
  /** Called when all checks have passed and the execution begins. Not called for rejected operations. */
  readonly started?: (operation: ObservedOperation) => void;
  /** Called when a subscription sends an event, with the codes of its errors. */
  readonly eventSent?: (operation: ObservedOperation, codes: readonly string[]) => void;
  readonly conflicted?: (operation: ObservedOperation, conflict: ObservedConflict) => void;
  /** Called for each reply of a node to a read, with the number of rows that the node has examined. */
  readonly examined?: (space: string, rows: number) => void;
  /**
   * Called when a read that has examined rows succeeds or fails. The call can come after `completed`, because a live query
   * continues to read for as long as other clients share it.
   */
  readonly readEnded?: (operation: ObservedOperation, read: ObservedRead, durationMs: number) => void;
  /** Called for each run of a live query. Like `readEnded`, it can come after `completed`. */
  readonly liveRunEnded?: (operation: ObservedOperation, run: ObservedLiveRun) => void;
  /** Called when a change of a space is taken to concern a live query or a subscription, because the gateway cannot tell. */
  readonly watchedWidely?: (space: string, reason: WideWatchReason) => void;
  /** Called when the response is ready, the client has cancelled, or the subscription has ended. */
  readonly completed?: (operation: ObservedOperation, result: OperationResult) => void;
  /** Called when the gateway begins to serve a new version of the project. */
  readonly apiReplaced?: () => void;
  /** Called when a request or a WebSocket was rejected with this code before it became an operation. */
  readonly requestRejected?: (code: string) => void;
}

/** Other writes have changed the rows that custom code has read. */
export interface ObservedConflict {
  /** The name of the custom operation or route. */
  readonly name: string;
  readonly space: string;
  /** The code runs again, or its client gets CONFLICT. */
  readonly outcome: 'repeated' | 'failed';
}

/** Hears what other writes cost the custom code of one operation. */
export interface ContentionObserver {
  reportConflict(conflict: ObservedConflict): void;
  /** `name` is that of the custom code, and absent for the wait of a generated mutation. */
  reportTurnWait(space: string, durationMs: number, name?: string): void;
}

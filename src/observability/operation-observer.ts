import type { OperationDefinitionNode } from 'graphql';

/** Request headers, of which `traceparent` and `tracestate` name a trace (https://www.w3.org/TR/trace-context/). */
export type TraceContext = Readonly<Record<string, string | string[] | undefined>>;

/** One operation as observers see it; its fields are filled in while it is processed. */
export interface ObservedOperation {
  readonly requestId: string;
  readonly transport: string;
  /** The subject of the token, else the address of the client. */
  readonly subject: string;
  /** Null on transports without headers. */
  readonly traceContext: TraceContext | null;
  /** Monotonic. */
  readonly startedAt: number;
  /** Null until the document is known. */
  readonly text: string | null;
  /** Null until the document is parsed and validated. */
  readonly definition: OperationDefinitionNode | null;
  /** True once every check has passed. */
  readonly isAdmitted: boolean;
}

export interface OperationResult {
  readonly durationMs: number;
  /** The codes of all errors in the response, in order; errors in events of a subscription are reported per event. */
  readonly codes: readonly string[];
}

/** A page, a count or groups, by the names of config.yaml and without values: docs/slow-requests.md. */
export interface ReadDescription {
  readonly space: string;
  readonly read: string;
  readonly filter: readonly string[];
  readonly order: readonly string[];
  readonly rowsExamined: number;
  readonly missingIndex: {
    readonly space: string;
    readonly fields: readonly string[];
    readonly declare: string;
  } | null;
}

export interface ObservedRead {
  readonly rowsExamined: number;
  describe(): ReadDescription;
}

/** Passes the reads of one operation on to its observers. */
export interface ReadObserver {
  reportExamined(space: string, rows: number): void;
  reportRead(read: ObservedRead, durationMs: number): void;
}

/** Follows every operation on every transport: each is received once and completed once. Must not throw. */
export interface OperationObserver {
  /** Its document is not known yet. */
  readonly received?: (operation: ObservedOperation) => void;
  /** All checks have passed and its execution begins. Not called for rejected operations. */
  readonly started?: (operation: ObservedOperation) => void;
  /** A subscription sends an event, with the codes of its errors. */
  readonly eventSent?: (operation: ObservedOperation, codes: readonly string[]) => void;
  /** The own mutation of this name runs again, because what it has read has changed. */
  readonly repeated?: (name: string) => void;
  /** A node has replied to one call of a read. */
  readonly examined?: (space: string, rows: number) => void;
  /** A read that has examined rows has its result, or has failed. A shared live query reads on after `completed`. */
  readonly readEnded?: (operation: ObservedOperation, read: ObservedRead, durationMs: number) => void;
  /** The response is ready, the client has cancelled, or the subscription has ended. */
  readonly completed?: (operation: ObservedOperation, result: OperationResult) => void;
  /** A request or a WebSocket was rejected with this code before it became an operation. */
  readonly requestRejected?: (code: string) => void;
}

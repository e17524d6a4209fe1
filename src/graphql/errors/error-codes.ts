export interface ErrorCodeDefinition {
  readonly cause: string;
  /** What the client should do. Absent if that follows from the cause, or from `retryable`. */
  readonly remedy?: string;
  /** True if the same request can succeed later, and is safe to repeat. */
  readonly retryable: boolean;
  /** Whether a mutation with this error took effect. Absent if the mutation did not. */
  readonly applied?: 'yes' | 'unknown';
}

/** The error codes, by the section of docs/errors.md that is generated from them. */
export const errorCodeGroups = {
  requests: {
    BAD_USER_INPUT: {
      cause: 'An [input](#errors-of-a-form) is invalid. `field` names it, and `reason` says why.',
      retryable: false,
    },
    GRAPHQL_PARSE_FAILED: {
      cause: 'The document is not valid GraphQL.',
      retryable: false,
    },
    GRAPHQL_VALIDATION_FAILED: {
      cause: 'The document does not match the schema.',
      retryable: false,
    },
    OPERATION_RESOLUTION_FAILURE: {
      cause: '`operationName` is missing, or is not in the document.',
      retryable: false,
    },
    PERSISTED_QUERY_NOT_FOUND: {
      cause: 'The gateway does not know this hash.',
      remedy: 'Send the query with the hash.',
      retryable: false,
    },
    BAD_REQUEST: {
      cause: 'The request has no valid operation, or is a batch.',
      retryable: false,
    },
    NOT_FOUND: {
      cause: 'The URL is wrong.',
      retryable: false,
    },
    METHOD_NOT_ALLOWED: {
      cause: 'A mutation was sent with GET, or a subscription or live query asked for JSON.',
      remedy: 'Use POST for mutations, and a [streaming transport](clients.md#requests) for the others.',
      retryable: false,
    },
    UNSUPPORTED_MEDIA_TYPE: {
      cause: 'The body is not JSON, or has an unknown encoding.',
      retryable: false,
    },
  },
  access: {
    UNAUTHENTICATED: {
      cause: 'The token is missing, invalid or expired.',
      retryable: false,
    },
    AUTHENTICATION_UNAVAILABLE: {
      cause: 'The gateway cannot fetch the keys that verify tokens.',
      retryable: true,
    },
    FORBIDDEN: {
      cause:
        'The user lacks a `permission`, a [row-level `rule`](row-rules.md#what-a-denied-caller-gets) forbids this use of a field or mutation, or the web origin or host name is not allowed.',
      retryable: false,
    },
    DOCUMENT_NOT_TRUSTED: {
      cause:
        'The document is not in the [manifest of trusted documents](security.md#introspection-and-trusted-documents).',
      retryable: false,
    },
  },
  mutations: {
    CONSTRAINT_VIOLATED: {
      cause:
        'A row or a change violates a [constraint](constraints.md). `constraint` names it, and `field` is the input to correct.',
      retryable: false,
    },
    TRANSACTION_ABORTED: {
      cause: 'Another mutation of the [transaction](writes.md#transactions) has failed. `failed` names it.',
      retryable: false,
    },
    IDEMPOTENCY_KEY_REUSED: {
      cause:
        'The key was used with other arguments, [by another user](writes.md#retries), or before the mutation changed.',
      remedy: 'Use a new key for each action.',
      retryable: false,
    },
    RESULT_ERASED: {
      cause:
        'The stored result for this retry was [erased](erasure.md), is outdated, or was [too large](routes.md#retries).',
      remedy: 'The first attempt succeeded. For a route, check `applied` and `status` first.',
      retryable: false,
      applied: 'yes',
    },
    IDS_EXHAUSTED: {
      cause: 'The highest possible id is in use.',
      remedy: 'Pass an id.',
      retryable: false,
    },
    SEVERAL_SHARDS: {
      cause:
        'The rows are on several [shards](sharding.md). `groups` has their list positions for each shard, such as `[[0, 2], [1]]`.',
      remedy: 'Send one mutation for each group, with new keys.',
      retryable: false,
    },
    CONFLICT: {
      cause:
        'Other writes kept changing the rows that [custom code](own-operations.md#isolation) reads. Or an import refers to a row that has changed meanwhile. Or an [export](export.md#if-an-export-fails) has lost the former versions of its rows.',
      retryable: true,
    },
  },
  data: {
    NOT_AVAILABLE: {
      cause:
        'The cluster lacks an index, privilege, role or sequence that the request [needs](features.md). Or a rule is [missing or invalid](row-rules.md#which-rules-a-space-needs), or a serializable read [cannot be checked](own-operations.md#isolation).',
      retryable: false,
    },
    INVALID_STORED_VALUE: {
      cause:
        'A stored value does not fit the declared type, its GraphQL type or `values`. Except in aggregates, `space` and `id` name its row.',
      remedy: 'Correct the row or the declaration.',
      retryable: false,
    },
    CURSOR_EXPIRED: {
      cause: 'The changes after the cursor are [no longer available](changes.md#expired-cursors).',
      remedy: 'Load the list again.',
      retryable: false,
    },
    CHANGES_NOT_RECORDED: {
      cause: 'The nodes keep no [change log](changes.md#the-log) for this space.',
      remedy: 'Poll with queries.',
      retryable: false,
    },
  },
  limits: {
    LIMIT_EXCEEDED: {
      cause:
        'The operation exceeds a [limit](limits.md). The error has the name in `limit`, the `max`, and often the `actual` value.',
      retryable: false,
    },
    PAYLOAD_TOO_LARGE: {
      cause: 'The body or the document is [too long](limits.md#requests).',
      remedy: 'Pass long values as variables.',
      retryable: false,
    },
    RATE_LIMITED: {
      cause: 'The user has [too many operations or connections](limits.md#rate-limits).',
      remedy: 'Wait for `retryAfterMs`.',
      retryable: true,
    },
    DEADLINE_EXCEEDED: {
      cause:
        'A filter without an index scanned until the deadline, or a [custom operation](own-operations.md#limits) did not return in time.',
      remedy: 'Index the `fields` of the `space`, or move slow code to a task.',
      retryable: false,
    },
    FILTER_TOO_EXPENSIVE: {
      cause:
        'A [filter or order](filters.md#cost) examines too many rows in a mutation or a `LINEARIZABLE` read.',
      remedy: 'Index the `fields` of the `space`.',
      retryable: false,
    },
    OVERLOADED: {
      cause:
        "Too many requests wait in the [queue](slow-requests.md#overload) that `queue` names. Or the WebSocket or the leader's memory is full.",
      retryable: true,
    },
    TASK_QUEUE_FULL: {
      cause:
        'The mutation would enqueue a [task](tasks.md#options) whose queue is full, or change a space whose task is [far behind](tasks.md#a-task-that-falls-behind). `task` has its name.',
      retryable: true,
    },
  },
  cluster: {
    CLUSTER_UNAVAILABLE: {
      cause:
        'The leader or the requested node was not available in time, the gateway is stopping or has [missed a release](releases.md#what-release-does), or the write needs [an index that is not built yet](releases.md#constraints-that-wait-for-their-index).',
      remedy: 'If the error persists, check `topology`.',
      retryable: true,
    },
    OUTCOME_UNKNOWN: {
      cause: 'The leader failed before it replied.',
      remedy:
        'If `retryable`, retry with the `idempotencyKey`; otherwise check the data. After `transferLeadership`, check `topology`.',
      retryable: true,
      applied: 'unknown',
    },
    NODE_OUTDATED: {
      cause:
        'The `node` has an older version than the gateway, the file of the gateway is not released, or a space [differs from its declaration](releases.md).',
      remedy: '[Finish the upgrade](upgrading.md) or the [release](releases.md), or correct the declaration.',
      retryable: true,
    },
    TRANSFER_REFUSED: {
      cause: 'The target node cannot become the leader now, for one of [these reasons](#transfer_refused).',
      retryable: true,
    },
    INTERNAL_SERVER_ERROR: {
      cause: "A bug. The gateway's log has the cause, under the same `requestId`.",
      remedy: 'Report it.',
      retryable: false,
      applied: 'unknown',
    },
  },
} satisfies Record<string, Record<string, ErrorCodeDefinition>>;

/**
 * Every fixed `extensions.code` that a client can receive, on any transport. Codes that are named after a declared space, such as
 * `EMPLOYEE_EXISTS`, are in records/model/errors.ts.
 */
export const errorCodes = {
  ...errorCodeGroups.requests,
  ...errorCodeGroups.access,
  ...errorCodeGroups.mutations,
  ...errorCodeGroups.data,
  ...errorCodeGroups.limits,
  ...errorCodeGroups.cluster,
};

export type ErrorCode = keyof typeof errorCodes;

export function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === 'string' && Object.hasOwn(errorCodes, value);
}

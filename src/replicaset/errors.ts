/** The errors with which a request to a replica set, or a transfer of its leadership, can fail. */
import { GraphQLError } from 'graphql';
import { askOperator, type AdvisingError } from '../base/errors.js';
import { describeOverload, noteRefusal, type QueueName } from '../base/queues.js';
import type { NodeError } from '../tarantool/errors.js';
import type { ReportedDeclarationProblem } from '../tarantool/node-status.js';
import { addFullDisks, type ReplicaSetView } from './view.js';

/** A request needs a feature that it cannot have. Nothing was applied. */
export class NotAvailableError extends GraphQLError {
  constructor({ message }: Readonly<Record<string, unknown>>) {
    super(String(message), { extensions: { code: 'NOT_AVAILABLE' } });
  }
}

/** The cluster lacks something, such as an index or a privilege. The `message` of the reply says what the operator can add. */
export class NotSetUpError extends NotAvailableError implements AdvisingError {
  readonly clientMessage: string;

  constructor(reply: Readonly<Record<string, unknown>>) {
    super(reply);
    const { client_message: given } = reply;
    this.clientMessage =
      typeof given === 'string' ? given : `The database is not set up for this request: ${askOperator}`;
  }
}

/** Custom code does something that it cannot do. `advice` says what its author must change. */
export class UnsupportedCodeError extends NotAvailableError implements AdvisingError {
  readonly clientMessage: string;

  constructor(problem: string, advice: string) {
    super({ message: `${problem}: ${advice}` });
    this.clientMessage = `${problem}: ${askOperator}`;
  }
}

/** There was no leader until the deadline, or the named node did not reply. Nothing was applied, and nothing will be. */
export class ClusterUnavailableError extends Error {
  override readonly name = 'ClusterUnavailableError';
  /** The highest known election term. */
  readonly term: number;
  readonly lastLeader: string | null;
  readonly waitedMs: number;
  /** True if there was a leader when the deadline ended the request, and that leader has given no reason for the wait. */
  readonly hasExpiredWithLeader: boolean;

  /** `summary` is shown to clients, so it must reveal nothing but numbers, and names of nodes, spaces and fields. */
  constructor(options: {
    summary: string;
    term: number;
    lastLeader: string | null;
    waitedMs: number;
    hasExpiredWithLeader?: boolean;
    cause?: unknown;
  }) {
    const { summary, term, lastLeader } = options;
    const leaderNote = lastLeader === null ? 'no leader seen yet' : `last leader ${lastLeader}`;
    const errorOptions = options.cause === undefined ? {} : { cause: options.cause };
    super(`${summary} (term ${term}, ${leaderNote})`, errorOptions);
    this.term = term;
    this.lastLeader = lastLeader;
    this.waitedMs = options.waitedMs;
    this.hasExpiredWithLeader = options.hasExpiredWithLeader ?? false;
  }
}

/** Formats the time that a request has waited. It is rounded, because a request starts a little after its operation. */
export function formatWait(waitedMs: number): string {
  const roundedMs = Math.round(Number(waitedMs.toPrecision(2)));
  return roundedMs < 1000 ? `${roundedMs} ms` : `${Math.round(waitedMs / 100) / 10} s`;
}

export const replacedRulesSummary =
  'A release has replaced the rules or permissions that this gateway has for the request';

/** The nodes refuse the declaration of a request. A retry succeeds on a gateway that has the released files. Nothing was applied. */
export class RulesReplacedError extends ClusterUnavailableError {
  constructor({ term, leader }: Pick<ReplicaSetView, 'term' | 'leader'>, cause: unknown) {
    super({ summary: replacedRulesSummary, term, lastLeader: leader, waitedMs: 0, cause });
  }
}

/** Creates the error for a request that does not wait for a leader. */
export const createNoLeaderError = (
  view: Pick<ReplicaSetView, 'term' | 'previousLeader' | 'nodes'>,
): ClusterUnavailableError =>
  new ClusterUnavailableError({
    summary: addFullDisks('There is no leader', view.nodes),
    term: view.term,
    lastLeader: view.previousLeader,
    waitedMs: 0,
  });

/** Consecutive attempts of a write that failed in the same way on the same node. */
export interface FailedAttempts extends Pick<NodeError, 'node' | 'code' | 'outcome' | 'message'> {
  readonly count: number;
  /** When the first attempt was sent. */
  readonly sentAt: Date;
  /** When the last attempt failed. */
  readonly failedAt: Date;
}

/** A write was sent, and no node confirmed until its deadline whether it took effect. `cause` ended the retries. */
export class OutcomeUnknownError extends Error {
  override readonly name = 'OutcomeUnknownError';
  readonly node: string;
  readonly attempts: readonly FailedAttempts[];

  constructor(options: {
    message: string;
    node: string;
    attempts?: readonly FailedAttempts[];
    cause?: unknown;
  }) {
    super(options.message, options);
    this.node = options.node;
    this.attempts = options.attempts ?? [];
  }
}

/** Returns an OutcomeUnknownError if one of the attempts may have been applied; else null. */
export function toOutcomeUnknownError(
  attempts: readonly FailedAttempts[],
  cause: unknown,
): OutcomeUnknownError | null {
  const node = attempts.find(({ outcome }) => outcome === 'unknown')?.node;
  if (node === undefined) return null;
  const message = `${node} did not confirm whether the write took effect`;
  return new OutcomeUnknownError({ message, node, attempts, cause });
}

/** Too many requests are queued or in flight. Nothing was applied. */
export class OverloadedError extends Error {
  override readonly name = 'OverloadedError';
  readonly queue: QueueName;

  /** Clients get the message. */
  constructor(queue: QueueName, message = describeOverload(queue)) {
    super(message);
    this.queue = queue;
  }
}

/** Counts a refusal of a queue, and returns its error. */
export function refuseAsOverloaded(queue: QueueName): OverloadedError {
  noteRefusal(queue);
  return new OverloadedError(queue);
}

/** The leader has no memory for another write. Nothing was applied. */
export class OutOfMemoryError extends Error {
  override readonly name = 'OutOfMemoryError';

  constructor(node: string, options: { cause?: unknown } = {}) {
    super(`${node} is out of memory for writes`, options);
  }
}

/** The client disconnected before its request was sent or retried. Nothing was applied. */
export class CancelledError extends Error {
  override readonly name = 'CancelledError';
}

/** The gateway is stopping. Nothing was applied. */
export class StoppingError extends Error {
  override readonly name = 'StoppingError';
}

/** Leadership was not transferred. Nothing has changed, unless the reason is `NOT_ELECTED`. */
export class TransferRefusedError extends Error {
  override readonly name = 'TransferRefusedError';
  readonly reason: TransferRefusal;
  readonly to: string;
  readonly leader: string | null;

  constructor(options: { reason: TransferRefusal; to: string; leader: string | null; rowsBehind?: number }) {
    const { formatMessage } = transferRefusals[options.reason];
    super(formatMessage(options));
    this.reason = options.reason;
    this.to = options.to;
    this.leader = options.leader;
  }
}

/** It was not known at the deadline whether leadership had been transferred. */
export class TransferUnconfirmedError extends Error {
  override readonly name = 'TransferUnconfirmedError';
  readonly to: string;

  constructor(to: string, options: { cause?: unknown } = {}) {
    super(`It is unknown whether leadership was transferred to ${to}`, options);
    this.to = to;
  }
}

interface OutdatedDetails {
  /** The parts of the requested space's declaration that the node cannot apply. */
  readonly problems?: readonly ReportedDeclarationProblem[];
  readonly cause?: unknown;
}

/**
 * A node does not know a part of the request: its version or declaration is older than that of this gateway, or it cannot carry out a
 * part of the declaration. Nothing was applied.
 */
export class NodeOutdatedError extends Error {
  override readonly name = 'NodeOutdatedError';
  readonly node: string;

  constructor(node: string, { problems = [], ...options }: OutdatedDetails = {}) {
    let reason =
      'it has an older version, the file of the gateway is not released, or the space differs from its declaration';
    // Any client gets this message, and the text of a problem can name rows that a rule hides.
    if (problems.length > 0) reason = `it cannot apply ${problems.map(({ path }) => path).join(', ')}`;
    super(`${node} cannot serve part of this request: ${reason}`, options);
    this.node = node;
  }
}

/** A request names a node that is not a member of the replica set. */
export class UnknownNodeError extends Error {
  override readonly name = 'UnknownNodeError';
  readonly node: string;
  readonly knownNodes: readonly string[];

  constructor(node: string, knownNodes: readonly string[]) {
    super(`Unknown node ${JSON.stringify(node)}; the replica set has ${knownNodes.join(', ')}`);
    this.node = node;
    this.knownNodes = knownNodes;
  }
}

interface RefusedTransfer {
  readonly to: string;
  readonly leader: string | null;
  readonly rowsBehind?: number;
}

const describeLeader = ({ leader }: RefusedTransfer): string =>
  leader === null ? 'there is no leader' : `${leader} is the leader`;

interface RefusalDefinition {
  /** The explanation in docs/errors.md. */
  readonly cause: string;
  /** Clients get this message, so it contains only names and numbers. */
  readonly formatMessage: (transfer: RefusedTransfer) => string;
}

/** The reasons to refuse a transfer. */
export const transferRefusals = {
  NO_LEADER: {
    cause: 'There is no leader.',
    formatMessage: ({ to }) => `There is no leader, so leadership cannot be transferred to ${to}`,
  },
  UNREACHABLE: {
    cause: 'The gateway or the leader cannot reach the target.',
    formatMessage: (transfer) => `${transfer.to} is unreachable; ${describeLeader(transfer)}`,
  },
  LAGGING: {
    cause: 'The target does not replicate from the leader, or did not catch up in time.',
    formatMessage: (transfer) => {
      const { to, rowsBehind } = transfer;
      const distance = rowsBehind === undefined || rowsBehind === 0 ? '' : ` by ${rowsBehind} rows`;
      return `${to} is behind the leader${distance} and does not catch up; ${describeLeader(transfer)}`;
    },
  },
  DIVERGED: {
    cause:
      'Replication on the target has stopped with an error. See the [runbook](runbook.md#replicationstopped).',
    formatMessage: (transfer) =>
      `Replication has stopped on ${transfer.to}, which needs an operator; ${describeLeader(transfer)}`,
  },
  NOT_READY: {
    cause:
      'The target has just started and is not synchronized yet. Or it has resigned, and is still [sick](failover.md#a-sick-leader-resigns).',
    formatMessage: (transfer) =>
      `${transfer.to} has started but is not in sync with the other nodes yet, or is sick; ${describeLeader(transfer)}`,
  },
  NO_QUORUM: {
    cause: "No majority of the nodes has confirmed the leader's last writes.",
    formatMessage: (transfer) => `No majority confirms the leader's last writes; ${describeLeader(transfer)}`,
  },
  IN_PROGRESS: {
    cause: 'Another transfer is in progress.',
    formatMessage: (transfer) => `Another transfer of leadership is in progress; ${describeLeader(transfer)}`,
  },
  NOT_ELECTED: {
    cause: 'The target did not win the election.',
    formatMessage: (transfer) => `${transfer.to} was not elected; ${describeLeader(transfer)}`,
  },
} satisfies Record<string, RefusalDefinition>;

export type TransferRefusal = keyof typeof transferRefusals;

/** True if this gateway knows the reason. Newer nodes can send other reasons. */
export function isTransferRefusal(reason: unknown): reason is TransferRefusal {
  return typeof reason === 'string' && Object.hasOwn(transferRefusals, reason);
}

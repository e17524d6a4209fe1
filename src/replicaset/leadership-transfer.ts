/**
 * Transfers leadership: calls the leader and watches the view until the named node leads. The view is what the gateway knows
 * about the nodes from polling their status.
 *
 * | state | meaning | next |
 * | --- | --- | --- |
 * | checking | checks the current view, synchronously before the call | done, refused, or calling |
 * | calling | the leader transfers; requests are queued meanwhile | waiting; refused; done as soon as the view shows the new leader |
 * | waiting | the leader has confirmed the election, or its reply is missing | done; refused if another node is elected; failed at the deadline |
 *
 * Success is judged by the view, not by the reply to the call: the transfer can succeed even if the connection to the old leader breaks.
 */
import type { Clock } from '../base/clock.js';
import { NodeError } from '../tarantool/errors.js';
import type { TarantoolNode } from '../tarantool/node.js';
import { sendRequest } from '../tarantool/operations.js';
import type { Reply } from '../tarantool/reply.js';
import {
  ClusterUnavailableError,
  NodeOutdatedError,
  NotSetUpError,
  StoppingError,
  TransferRefusedError,
  TransferUnconfirmedError,
  UnknownNodeError,
  isTransferRefusal,
  type TransferRefusal,
} from './errors.js';
import { waitForView, type ReplicaSetObserver, type ReplicaSetAdmin } from './replica-set.js';
import { isSetUp, type ReplicaSetView } from './view.js';

interface TransferDeps {
  readonly clock: Clock;
  readonly observer: ReplicaSetObserver;
  /** The connections for requests, by name of the node. */
  readonly nodes: ReadonlyMap<string, Pick<TarantoolNode, 'call'>>;
  /** Polls every node immediately. */
  readonly probeAll: () => void;
}

type TransferCheck =
  | { readonly kind: 'done' }
  | { readonly kind: 'refuse'; readonly reason: TransferRefusal }
  | { readonly kind: 'call'; readonly leader: string; readonly term: number };

/**
 * Decides whether a transfer to the node `to` is unnecessary, impossible, or worth a call to the leader. Checking the node's lag is
 * left to the leader, because the view is some milliseconds old. The leader also judges a node that has not been polled yet.
 */
export function checkTransfer(view: ReplicaSetView, to: string): TransferCheck {
  const { leader, term } = view;
  if (leader === to) return { kind: 'done' };
  if (leader === null) return { kind: 'refuse', reason: 'NO_LEADER' };

  const successor = view.nodes.find(({ name }) => name === to);
  if (successor?.reach === 'unreachable') return { kind: 'refuse', reason: 'UNREACHABLE' };
  return { kind: 'call', leader, term };
}

export class LeadershipTransfer implements ReplicaSetAdmin {
  readonly #deps: TransferDeps;
  readonly #stopping = new AbortController();

  constructor(deps: TransferDeps) {
    this.#deps = deps;
  }

  async transferLeadership(to: string, { deadlineAt }: { deadlineAt: number }): Promise<void> {
    const { nodes, observer } = this.#deps;
    if (!nodes.has(to)) throw new UnknownNodeError(to, [...nodes.keys()]);

    const check = checkTransfer(observer.view, to);
    switch (check.kind) {
      case 'done':
        return;
      case 'refuse':
        throw this.#createRefusal(to, check.reason);
      case 'call':
        return this.#transfer(to, { ...check, deadlineAt });
      default:
        return check satisfies never;
    }
  }

  /** Rejects current and later transfers with StoppingError. */
  stop(): void {
    this.#stopping.abort(new StoppingError('The gateway is stopping'));
  }

  async #transfer(
    to: string,
    { leader, term, deadlineAt }: { leader: string; term: number; deadlineAt: number },
  ): Promise<void> {
    const { clock, observer } = this.#deps;
    const expiry = new AbortController();
    const timer = setTimeout(() => expiry.abort(), Math.max(0, deadlineAt - clock.now()));
    const signal = AbortSignal.any([expiry.signal, this.#stopping.signal]);

    const isElectionOver = (view: ReplicaSetView): boolean => {
      const hasNewerLeader = view.leader !== null && view.term > term;
      return view.leader === to || hasNewerLeader;
    };
    const electionResult = waitForView(observer, isElectionOver, signal);

    let callSummary = `${leader} has not replied`;
    try {
      // A refused call ends the race with an error. After any other end of the call, only the view can tell the result.
      const resultAfterCall = this.#callLeader(leader, { to, deadlineAt }).then((summary) => {
        callSummary = `${summary} at ${clock.date().toISOString()}`;
        return electionResult;
      });
      const view = await Promise.race([electionResult, resultAfterCall]);
      if (view.leader !== to) throw this.#createRefusal(to, 'NOT_ELECTED');
    } catch (error) {
      const hasExpired = expiry.signal.aborted && error === expiry.signal.reason;
      if (hasExpired) throw new TransferUnconfirmedError(to, { cause: new Error(callSummary) });
      throw error;
    } finally {
      clearTimeout(timer);
      // Removes the listener of `waitForView`, if that is still waiting.
      expiry.abort();
    }
  }

  /**
   * Asks the leader to transfer leadership. Resolves to a summary for the log if the leader confirms, or if the outcome of the call is
   * unknown. Rejects if the transfer has certainly failed.
   */
  async #callLeader(leader: string, { to, deadlineAt }: { to: string; deadlineAt: number }): Promise<string> {
    const { clock, nodes, probeAll } = this.#deps;
    const timeoutSeconds = Math.max(0, deadlineAt - clock.now()) / 1000;
    const request = { op: 'transfer_leadership', to, timeout: timeoutSeconds } as const;
    const node = nodes.get(leader);

    try {
      const reply = node && (await sendRequest(node, request, deadlineAt));
      if (reply?.['code'] === 'NOT_AVAILABLE') throw new NotSetUpError(reply);
      if (reply?.status === 'rejected') throw this.#createRefusalFromReply(reply, to);
      return `${leader} confirmed the transfer`;
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      // The called node no longer leads.
      if (error.code === 'READ_ONLY') throw this.#createRefusal(to, 'NO_LEADER');
      if (error.code === 'NOT_READY' && this.#hasFinishedStartup(leader)) {
        // The leader lacks the stored function or its grant even after its startup, so waiting would not help.
        throw new NodeOutdatedError(leader, { cause: error });
      }
      if (error.outcome === 'not-applied') throw this.#createUnavailableError(error);
      return `${leader} failed with ${error.code} (${error.message})`;
    } finally {
      // The view must show the result of the election without waiting for the next regular poll.
      probeAll();
    }
  }

  #hasFinishedStartup(name: string): boolean {
    const { nodes } = this.#deps.observer.view;
    return isSetUp(nodes.find((node) => node.name === name));
  }

  #createRefusal(to: string, reason: TransferRefusal): TransferRefusedError {
    return new TransferRefusedError({ reason, to, leader: this.#deps.observer.view.leader });
  }

  #createRefusalFromReply({ reason, rows_behind: rowsBehind }: Reply, to: string): TransferRefusedError {
    return new TransferRefusedError({
      // Newer nodes can have other reasons.
      reason: isTransferRefusal(reason) ? reason : 'NOT_ELECTED',
      to,
      leader: this.#deps.observer.view.leader,
      ...(typeof rowsBehind === 'number' && { rowsBehind }),
    });
  }

  #createUnavailableError(cause: NodeError): ClusterUnavailableError {
    const { term, leader, previousLeader } = this.#deps.observer.view;
    const summary = 'The call to the leader failed';
    return new ClusterUnavailableError({
      summary,
      term,
      lastLeader: leader ?? previousLeader,
      waitedMs: 0,
      cause,
    });
  }
}

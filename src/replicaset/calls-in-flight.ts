import { NodeError } from '../tarantool/errors.js';
import type { Reply } from '../tarantool/reply.js';
import { SwapRemoveSet, type Indexed } from '../tarantool/swap-remove-set.js';
import type { ReplicaSetView } from './view.js';

interface Call {
  readonly node: string;
  /** True if the node was chosen because it led. */
  readonly toLeader: boolean;
}

interface Entry extends Indexed {
  readonly call: Call;
  /** Does nothing once the call has settled. */
  readonly abort: (reason: string) => void;
}

/**
 * The calls in flight. A frozen node keeps its connection open and does not reply, so calls to a leader are aborted as soon as
 * another node leads, and retried there: the result of a read could be as old as the freeze, and the idempotency key of a write
 * tells the new leader whether it was applied. A reply to an aborted call is ignored.
 */
export class CallsInFlight {
  readonly #calls = new SwapRemoveSet<Entry>();
  #leader: string | null = null;

  /** Settles as `send()` does; rejects with a NodeError of unknown outcome if the call is aborted. */
  run(call: Call, send: () => Promise<Reply>): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const abort = (message: string): void =>
        reject(new NodeError('CONNECTION_LOST', { outcome: 'unknown', node: call.node, message }));
      const entry: Entry = { call, abort, index: -1 };
      this.#calls.add(entry);
      const end =
        <T>(settle: (value: T) => void) =>
        (value: T): void => {
          this.#calls.delete(entry);
          settle(value);
        };
      send().then(end(resolve), end<unknown>(reject));
    });
  }

  /** Must be called with each new view. */
  abortStaleCalls({ leader }: ReplicaSetView): void {
    if (leader === this.#leader) return;
    this.#leader = leader;
    if (leader === null) return;
    for (const { call, abort } of this.#calls.all()) {
      if (call.toLeader && call.node !== leader) abort(`${leader} leads now`);
    }
  }
}

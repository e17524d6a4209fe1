import { backoff } from '../../socket-client.js';
import { Ping, type Snapshot, Snapshots } from '../graphql/operations.js';
import { ApiError } from '../graphql/response.js';
import type { LiveState } from '../state/live-state.js';
import { describeError } from '../state/messages.js';
import { query } from './query.js';
import { listen } from './transports.js';

/** The gateway sends a snapshot every second. After four missing ones it is frozen, or the connection is dead. */
const silenceLimitMs = 4_500;

type Update = (changes: Partial<LiveState>) => void;

/**
 * Follows the cluster until the signal aborts. It uses one subscription, so that all data comes from one gateway, also
 * behind a load balancer.
 */
export async function watchCluster(update: Update, signal: AbortSignal): Promise<void> {
  const onResult = ({ snapshot }: { snapshot: Snapshot }) =>
    update({ link: 'live', snapshot, receivedAt: Date.now() });
  for (let failures = 0; !signal.aborted; failures++) {
    const end = await listen({ query: Snapshots.text }, { onResult, silenceLimitMs, signal });
    if (signal.aborted) return;
    if (end instanceof ApiError && end.code === 'FORBIDDEN')
      return update({ link: 'forbidden', snapshot: null });
    if (end === 'closed') failures = 0;
    if (end === 'closed' || document.hidden) update({ link: 'connecting' });
    else update({ link: 'lost', problem: await explain(end) });
    await backoff(failures);
  }
}

/** A plain request tells a blocked transport from an unreachable gateway, and detects an expired token. */
async function explain(end: 'silent' | ApiError): Promise<string> {
  try {
    await query(Ping, {}, AbortSignal.timeout(silenceLimitMs));
  } catch (error) {
    return error instanceof ApiError ? describeError(error) : 'Gateway unreachable.';
  }
  return end === 'silent'
    ? 'The gateway responds, but WebSockets and event streams are blocked.'
    : describeError(end);
}

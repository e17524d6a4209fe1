import { backoff } from '../../socket-client.js';
import { Ping, type Snapshot, Snapshots } from '../graphql/operations.js';
import { ApiError, readResponse } from '../graphql/response.js';
import type { LiveState } from '../state/live-state.js';
import { describeError } from '../state/messages.js';
import { query } from './query.js';
import { overEventStream, overSocket, type Transport } from './transports.js';

/** The gateway sends a snapshot every second. After four missing ones it is frozen, or the connection is dead. */
const silenceLimitMs = 4_500;

type Update = (changes: Partial<LiveState>) => void;

/**
 * Follows the cluster until the signal aborts. It uses one subscription, so that all data comes from one gateway, also
 * behind a load balancer.
 */
export async function watchCluster(update: Update, signal: AbortSignal): Promise<void> {
  for (let failures = 0; !signal.aborted; failures++) {
    let end = await follow(overSocket, { update, signal });
    if (end === 'silent' && !document.hidden) end = await follow(overEventStream, { update, signal });
    if (signal.aborted) return;
    if (end instanceof ApiError && end.code === 'FORBIDDEN')
      return update({ link: 'forbidden', snapshot: null });
    if (end === 'closed') failures = 0;
    if (end === 'closed' || document.hidden) update({ link: 'connecting' });
    else update({ link: 'lost', problem: await explain(end) });
    await backoff(failures);
  }
}

/** Why a subscription has ended: without any snapshot, after some, or with an error of the gateway. */
type End = 'silent' | 'closed' | ApiError;

async function follow(
  transport: Transport,
  { update, signal }: { update: Update; signal: AbortSignal },
): Promise<End> {
  const connection = new AbortController();
  const startTimer = () => setTimeout(() => connection.abort(), silenceLimitMs);
  let timer = startTimer();
  let end: End = 'silent';
  try {
    const closed = AbortSignal.any([signal, connection.signal]);
    for await (const response of transport<{ snapshot: Snapshot }>({ query: Snapshots.text }, closed)) {
      update({ link: 'live', snapshot: readResponse(response).snapshot, receivedAt: Date.now() });
      end = 'closed';
      clearTimeout(timer);
      timer = startTimer();
    }
  } catch (error) {
    if (error instanceof ApiError && error.code !== 'NO_RESPONSE') end = error;
  }
  clearTimeout(timer);
  connection.abort();
  return end;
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

import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../base/clock.js';
import { TaskBacklogError } from '../records/query/tasks.js';

const pauseMs = 200;
const maxStandstillMs = 60_000;

/**
 * Sends a write of bulk work until the backlog of no change task holds it up. Rejects with TaskBacklogError if that task has read no
 * change for a minute, and like `send`.
 */
export async function sendDespiteBacklog<Result>(
  send: () => Promise<Result>,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<Result> {
  let standstill: { readonly position: number; readonly since: number } | undefined;
  for (;;) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof TaskBacklogError)) throw error;
      if (standstill?.position !== error.position)
        standstill = { position: error.position, since: clock.now() };
      if (clock.now() - standstill.since > maxStandstillMs) throw error;
    }
    await delay(pauseMs);
    signal.throwIfAborted();
  }
}

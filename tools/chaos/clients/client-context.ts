import type { EmployeesApi } from '../../testkit/employees-api.js';
import type { History, Outcome } from '../../testkit/history.js';
import type { Action } from '../checks/action.js';

export interface ClientContext {
  readonly api: EmployeesApi;
  readonly history: History<Action>;
  readonly random: () => number;
  /** Aborted when clients must begin no further operation. */
  readonly signal: AbortSignal;
}

/** Enough for several failovers in a row: each attempt has the full request timeout. */
const maxRetries = 5;

/** Retries a write with its idempotency key until the outcome is known, as docs/errors.md recommends. */
export async function retryUntilKnown(write: () => Promise<Outcome>): Promise<Outcome> {
  let outcome = await write();
  for (let left = maxRetries; left > 0 && outcome.kind === 'unknown'; left -= 1) {
    const next = await write();
    // A retry that was not applied says nothing about the first attempt.
    if (next.kind === 'ok' || next.kind === 'refused') outcome = next;
  }
  return outcome;
}

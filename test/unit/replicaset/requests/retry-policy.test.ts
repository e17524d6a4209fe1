import { describe, expect, it } from 'vitest';
import { decideRetry, type RetryDecision } from '../../../../src/replicaset/retry-policy.js';
import type { NodeErrorCode } from '../../../../src/tarantool/errors.js';

/** The decision for each error, after the first attempt and with time left. */
const table = {
  NOT_CONNECTED: 'retry',
  CONNECTION_LOST: 'retry',
  TIMEOUT: 'expired',
  RULES_REPLACED: 'retry',
  BAD_REPLY: 'retry',
  ACCESS_DENIED: 'retry',
  NOT_READY: 'retry',
  READ_ONLY: 'retry',
  TRY_AGAIN: 'retry',
  CONSTRAINT_PENDING: 'retry',
  TURN_PENDING: 'retry',
  OUT_OF_MEMORY: 'refused',
  DEADLINE_PASSED: 'retry',
  QUORUM_UNCONFIRMED: 'retry',
  BEHIND: 'retry',
  UNSUPPORTED: 'retry',
  NODE_FAILURE: 'retry',
} as const satisfies Record<NodeErrorCode, RetryDecision['kind']>;
const isCode = (text: string): text is NodeErrorCode => text in table;
const rows = Object.keys(table)
  .filter(isCode)
  .map((code) => ({ code, expected: table[code] }));

describe('after a failed call', () => {
  it.each(rows)('$code before the deadline: $expected', ({ code, expected }) => {
    expect(decideRetry({ code, attempt: 1, inRow: 1, timeLeftMs: 1_000 }).kind).toBe(expected);
  });

  it.each(rows)('$code after the deadline: expired', ({ code }) => {
    for (const timeLeftMs of [0, -5]) {
      expect(decideRetry({ code, attempt: 2, inRow: 2, timeLeftMs })).toEqual({ kind: 'expired' });
    }
  });

  it('the first retry is immediate, then the backoff doubles up to 50 ms', () => {
    const backoffs = [1, 2, 3, 4, 5, 6, 7, 8, 9, 1_000].map((attempt) => {
      const decision = decideRetry({ code: 'TRY_AGAIN', timeLeftMs: 1_000, attempt, inRow: attempt });
      return decision.kind === 'retry' ? decision.backoffMs : null;
    });
    expect(backoffs).toEqual([0, 1, 2, 4, 8, 16, 32, 50, 50, 50]);
  });

  it('a write that waits for an index is repeated more slowly, and is not in flight at its deadline', () => {
    const failure = { code: 'CONSTRAINT_PENDING', attempt: 20, inRow: 20 } as const;
    expect(decideRetry({ ...failure, timeLeftMs: 750 })).toEqual({ kind: 'retry', backoffMs: 250 });
    expect(decideRetry({ ...failure, timeLeftMs: 749 })).toEqual({ kind: 'last attempt' });
  });

  it.each(['BAD_REPLY', 'NODE_FAILURE', 'UNSUPPORTED'] as const)(
    '%s is a defect after five in a row, whatever has failed before',
    (code) => {
      const decisions = [1, 2, 3, 4, 5, 6].map(
        (inRow) => decideRetry({ code, attempt: 10 + inRow, inRow, timeLeftMs: 1_000 }).kind,
      );
      expect(decisions).toEqual(['retry', 'retry', 'retry', 'retry', 'defect', 'defect']);
    },
  );
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RowChanges } from '../../../src/admin/history/reversals.js';
import { compareTransactions } from '../../../src/admin/history/selection.js';
import { groupReversals, splitGroup } from '../../../src/admin/history/undo-groups.js';
import { UndoScope } from '../../../src/admin/history/undo-scope.js';
import { Row } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import type { VisiblePastChange } from '../../../src/records/store/changes/history.js';
import { hideFields } from '../../../src/records/store/masks.js';
import { spaces } from '../../support/spaces.js';

/* Transfers of equal amounts, whose values repeat. An undo is interrupted after each of its commits, and is planned anew. */

const employees = findSpace('employees', spaces);
const accountCount = 8;
/** A part has up to 2 MiB, which is three of these rows. */
const rowBytes = 600_000;

/** The name of an employee stands for the balance of an account. */
class Bank {
  readonly balances = Array.from({ length: accountCount }, () => 0);
  readonly transfers = new Set<string>();
  readonly #changes = this.balances.map((): VisiblePastChange[] => []);
  #count = 0;

  commit(operation: string, balances: readonly (readonly [id: number, balance: number])[]): void {
    const transaction = `0-${(++this.#count).toString(36)}`;
    if (operation === 'transfer') this.transfers.add(transaction);
    for (const [id, balance] of balances) {
      const toRow = (value: number | undefined) =>
        hideFields(employees, new Row([id, String(value), '']), null);
      this.#changes[id]?.unshift({
        kind: 'UPDATED',
        id: String(id),
        at: new Date(0),
        shard: '',
        bytes: rowBytes,
        number: this.#count,
        transaction,
        author: { subject: 'ann', operation },
        previous: toRow(this.balances[id]),
        row: toRow(balance),
      });
      this.balances[id] = balance;
    }
  }

  transfer(operation: string, from: number, to: number): void {
    const add = (id: number, amount: number) => [id, (this.balances[id] ?? 0) + amount] as const;
    this.commit(operation, [add(from, -1), add(to, 1)]);
  }

  /** Applies up to `maxCommits` parts of a new plan. Returns the number of commits. */
  undo(maxCommits: number): number {
    const rows = this.#changes.map((changes, id): RowChanges => ({
      space: employees,
      id: String(id),
      changes: [...changes],
    }));
    const scope = new UndoScope(rows, { transactions: this.transfers, isPartial: false });
    let commitCount = 0;
    for (const group of groupReversals(scope.listReversals(), scope.listPendingChanges())) {
      for (const transactions of splitGroup(group)) {
        if (commitCount === maxCommits) return commitCount;
        const reversals = scope.listReversalsOf(transactions);
        for (const { last, current } of reversals)
          expect(readBalance(current)).toBe(this.balances[Number(last.id)]);
        this.commit(
          'undo',
          reversals.map(({ last, wanted }) => [Number(last.id), readBalance(wanted)]),
        );
        scope.noteUndone(transactions, reversals);
        expect(this.balances.reduce((sum, balance) => sum + balance)).toBe(0);
        if (reversals.length > 0) commitCount += 1;
      }
    }
    return commitCount;
  }
}

function readBalance(row: Row | null): number {
  const [, name] = employees.fields;
  return Number(row && name && Row.raw(row, name));
}

const commitCount = fc.integer({ min: 1, max: 20 });
const account = fc.nat(accountCount - 1);
const transfer = fc.tuple(account, account).filter(([from, to]) => from !== to);
const transfers = fc.array(transfer, { minLength: 1, maxLength: 40, size: 'max' });

function openBank(pairs: readonly (readonly [number, number])[]): Bank {
  const bank = new Bank();
  for (const [from, to] of pairs) bank.transfer('transfer', from, to);
  return bank;
}

test('each commit keeps the sum, and repeated commands revert all transfers', async () => {
  const property = fc.property(transfers, fc.array(commitCount, { maxLength: 4 }), (pairs, interruptions) => {
    const bank = openBank(pairs);
    for (const maxCommits of interruptions) bank.undo(maxCommits);
    bank.undo(Infinity);
    expect(bank.balances).toEqual(new Bank().balances);
  });
  await fc.assert(property, { numRuns: 40 });
});

test('each commit keeps the sum if clients make transfers between the commands', async () => {
  const rounds = fc.array(fc.tuple(commitCount, transfer), { maxLength: 4 });
  const property = fc.property(transfers, rounds, (pairs, interruptions) => {
    const bank = openBank(pairs);
    for (const [maxCommits, [from, to]] of interruptions) {
      bank.undo(maxCommits);
      bank.transfer('other', from, to);
    }
    bank.undo(Infinity);
  });
  await fc.assert(property, { numRuns: 40 });
});

test('transactions of the same microsecond sort by their numbers', () => {
  const ids = ['hfdq2x8k3c-z', 'hfdq2x8k3c-10', 'hfdq2x8k3d-1'];
  expect(ids.toReversed().toSorted(compareTransactions)).toEqual(ids);
});

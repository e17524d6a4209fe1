import { expect, test } from 'vitest';
import { Audience } from '../../../../tools/bench/chat/audience.js';
import { ChatModel } from '../../../../tools/bench/chat/model.js';
import { CountedSockets, type Side } from '../../../../tools/bench/chat/side.js';
import { assertExamined } from '../../../../tools/bench/harness/bench-targets.js';
import {
  assertMutations,
  createLedger,
  findBrokenConditions,
} from '../../../../tools/bench/orders/conditions.js';
import { assertRows } from '../../../../tools/bench/pages/peer/compare-data.js';
import type { Answer } from '../../../../tools/bench/scans/answers.js';
import { generateOrderTables } from '../../../../tools/bench/scans/orders.js';
import { runRounds } from '../../../../tools/bench/scans/rounds.js';
import { findDifferences } from '../../../../tools/bench/size/comparison.js';

function compareScans(answer: Answer, { isEmpty = false } = {}) {
  const baseline = { name: 'peer', ask: async () => answer };
  const questions = [{ name: 'question', list: '', selection: '', sql: '', isEmpty }];
  return runRounds({ questions, subject: { ...baseline, reference: baseline.ask }, baseline, rounds: 1 });
}

/** The clients of its side show what the model has. */
function createAudience(): Audience {
  const model = new ChatModel(300);
  const side: Side = {
    name: 'side',
    processes: {},
    sockets: new CountedSockets(),
    profile: (_label, work) => work(),
    connect: (userId) => ({
      watch(view, onResult) {
        onResult(model.read(userId, view));
        return () => {};
      },
      send: async () => {},
      close: async () => {},
    }),
  };
  return new Audience(model, side, new AbortController().signal);
}

const withIssues = (nodes: readonly object[]) => ({ org: { name: 'A', issues: { nodes } } });

test.each<[string, () => unknown]>([
  ['a count that is no number', () => assertExamined('rows', NaN)],
  ['pages without samples', () => assertRows('film', [])],
  ['pages whose row is null', () => assertRows('film', [{ film: null }])],
  ['pages with an empty list', () => assertRows('issues', [withIssues([]), withIssues([])])],
  ['scans without rows', () => compareScans([])],
  ['scans that count no row', () => compareScans([[0]])],
  ['scans whose sum is null', () => compareScans([[null]])],
  ['a chat without screens', () => createAudience().open(0)],
  ['orders in empty tables', () => findBrokenConditions(async () => [], createLedger())],
  ['orders without a delivery', () => assertMutations({ orders: ['1'], payments: ['1'], deliveries: [] })],
  [
    'a size without writes',
    () => findDifferences(new Map(), { arrivals: [], loadedRows: 100, startedAt: 0, endedAt: 0 }),
  ],
])('the comparison of %s fails', async (_, compare) => {
  await expect(Promise.try(compare)).rejects.toThrow('nothing was examined');
});

test('a single empty result among others is fine, and so is one that must be empty', async () => {
  expect(() => assertRows('issues', [withIssues([]), withIssues([{ id: 1 }])])).not.toThrow();
  await expect(compareScans([], { isEmpty: true })).resolves.toMatchObject({ subject: 'peer' });

  const audience = createAudience();
  await audience.open(1);
  await expect(audience.checkHiddenChannel()).resolves.toBeUndefined();
});

test('even the smallest table has an order for the questions about rare substrings', () => {
  const { orders } = generateOrderTables(100);
  expect(orders.generateRow(100)).toMatchObject({
    code: expect.stringContaining('zzzz'),
    recipient: expect.stringContaining('kolinma'),
  });
});

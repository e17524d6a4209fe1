import { expect, test, vi } from 'vitest';
import { ReadBudget } from '../../../src/extensions/database/read-budget.js';

const findFor = (cost: number) => ({ space: { name: 'notes' }, kind: 'page', cost }) as const;

test.each([
  ['Query', 200, 1_000_000],
  ['Field', 200, 1_000_000],
  ['Route', 200, 1_000_000],
  ['Task', 2_000, 10_000_000],
] as const)('a %s reads any number of rows for a cost of %d, and then stops', async (root, cost, max) => {
  const budget = new ReadBudget({ root, name: 'report' });
  const rows = await budget.run(findFor(cost), async () => {
    budget.addExamined(1e9);
    return Array.from({ length: 300_000 });
  });
  expect(rows.length).toBe(300_000);

  const start = vi.fn<() => Promise<null>>();
  const extensions = expect.objectContaining({ limit: 'examinedRows', max });
  expect(() => budget.run(findFor(1), start)).toThrow(expect.objectContaining({ extensions }));
  expect(start).not.toHaveBeenCalled();
});

test.each([
  { limit: 'examinedRows', max: 10_000_000 },
  { limit: 'returnedRows', max: 200_000 },
])('a task can have $max $limit, and not ten times as many', async ({ limit, max }) => {
  async function read(rowCount: number) {
    const budget = new ReadBudget({ root: 'Task', name: 'report' });
    return budget.run(findFor(2_001), async () => {
      if (limit === 'returnedRows') return Array.from({ length: rowCount });
      budget.addExamined(rowCount);
      return [];
    });
  }
  await expect(read(max)).resolves.toBeDefined();
  await expect(read(10 * max)).rejects.toMatchObject({ extensions: { limit, max } });
});

test('reads that find nothing are limited too', async () => {
  const budget = new ReadBudget({ root: 'Query', name: 'report' });
  const findNothing = () => budget.run(findFor(10), async () => []);
  await Promise.all(Array.from({ length: 50_000 }, findNothing));
  expect(findNothing).toThrow(/more than 50000 rows.*Most are returned by db.notes.find \(50001 rows\)/);
});

test.each([
  [{ root: 'Query' }, 'aggregate with groups, or declare a cost'],
  [{ root: 'GetRoute' }, 'aggregate with groups, or declare a cost'],
  [{ root: 'Mutation' }, 'aggregate with groups, use a task with each, or declare a cost'],
  [{ root: 'Task' }, 'aggregate with groups, use a task with each, or declare a cost'],
  [{ root: 'Task', each: {} }, 'aggregate with groups, or declare a cost'],
] as const)('%j is advised to %s', async (owner, advice) => {
  const budget = new ReadBudget({ name: 'report', ...owner });
  await expect(budget.run(findFor(2_001), async () => Array.from({ length: 200_001 }))).rejects.toThrow(
    advice,
  );
});

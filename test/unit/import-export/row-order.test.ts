import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RowOrder } from '../../../src/import-export/import/row-order.js';

test('a row precedes its parent only in a cycle, whose rows keep the order of the file', async () => {
  const lines = [0, 1, 2, 3, 4, 5, 6, 7];
  const reference = fc.array(fc.option(fc.nat(7), { nil: undefined, freq: 2 }), {
    minLength: 8,
    maxLength: 8,
  });
  const property = fc.property(
    fc.array(reference, { maxLength: 3 }),
    fc.boolean(),
    (references, isSharded) => {
      const listParents = (line: number) => references.flatMap((parents) => parents[line] ?? []);
      const order = new RowOrder({ isSharded });
      order.putParentsFirst(lines, references);

      for (const line of lines) {
        for (const parent of listParents(line)) {
          const ancestors = new Set([parent]);
          for (const ancestor of ancestors) for (const next of listParents(ancestor)) ancestors.add(next);

          const isSameRound = order.getRound(parent) === order.getRound(line);
          const isEarlier = order.getRank(parent) < order.getRank(line) && !(isSharded && isSameRound);
          expect(ancestors.has(line) ? isSameRound : isEarlier).toBe(true);
        }
      }
    },
  );
  await fc.assert(property, { numRuns: 300 });
});

test('a chain that is longer than the rows in memory is read from its end', async () => {
  const lines = Array.from({ length: 100_010 }, (_, line) => line);
  const order = new RowOrder({ isSharded: false });
  order.putParentsFirst(lines, [lines.slice(1)]);

  const rows = lines.map((line) => ({ line, values: [], problems: [] }));
  const chunks = await Readable.from(order.read({ rows: () => Readable.from([rows]) })).toArray();
  expect(
    chunks
      .flat()
      .map(({ line }) => line)
      .join(),
  ).toBe(lines.toReversed().join());
}, 30_000);

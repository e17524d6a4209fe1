import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SwapRemoveSet } from '../../../src/tarantool/swap-remove-set.js';

test('a SwapRemoveSet has the members that were added and not deleted, in any order', async () => {
  const steps = fc.array(fc.record({ adds: fc.boolean(), name: fc.integer({ min: 0, max: 9 }) }));
  await fc.assert(
    fc.property(steps, (story) => {
      const all = Array.from({ length: 10 }, (_, name) => ({ name, index: -1 }));
      const roster = new SwapRemoveSet<(typeof all)[number]>();
      const model = new Set<number>();
      for (const { adds, name } of story) {
        const [member] = all.slice(name);
        if (member === undefined || (adds && model.has(name))) continue;
        if (adds) roster.add(member);
        else expect(roster.delete(member)).toBe(model.has(name));
        if (adds) model.add(name);
        else model.delete(name);
        expect(roster.size).toBe(model.size);
        expect(new Set(roster.toArray().map((each) => each.name))).toEqual(model);
      }
    }),
  );
});

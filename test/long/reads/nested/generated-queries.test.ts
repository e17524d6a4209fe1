import { describe, expect, onTestFinished, test } from 'vitest';
import { type GatewayWithTokens, startWithTokens } from '../../../support/callers.js';
import { scaleCases } from '../../../support/full-size.js';
import { needs } from '../../../support/needs.js';
import { seed as firstSeed } from '../../../support/setup/seed.js';
import { checkQueries, gatewaySettings } from './check-queries.js';
import { Dice } from '../../../support/dice.js';
import { listSortableFields } from './generate-orders.js';
import { generateWorld } from './generate-world.js';
import type { Space } from './model.js';
import { toEnumValue } from './print-query.js';
import { startWorld, toTypeName } from './world-cluster.js';

/* `SEED=7 WORLDS=20` tries the seeds 7 to 26 for each storage. */

const variants = [
  { storage: 'memtx', worlds: 2, queriesPerPolicy: 5 },
  { storage: 'vinyl', worlds: 1, queriesPerPolicy: 3 },
  { storage: 'shards', worlds: 1, queriesPerPolicy: 3 },
] as const;

describe.each(variants)('nested queries on $storage', ({ storage, worlds, queriesPerPolicy }) => {
  const length = Number(process.env['WORLDS'] ?? scaleCases(worlds));
  const seeds = Array.from({ length }, (_, index) => firstSeed + index);

  test.each(seeds)(
    'equal the oracle: seed %d',
    storage === 'shards' ? needs('Tarantool 3') : {},
    async (seed) => {
      const world = generateWorld(new Dice(seed), storage, { hasDerived: true });
      const gateway = await startWithTokens(await startWorld(world), {
        ...gatewaySettings,
        INTROSPECTION: 'on',
      });
      onTestFinished(() => gateway.stop());

      for (const space of world.spaces) await expectEveryOrder(gateway, space);
      await checkQueries(world, { seed, queriesPerPolicy, gateway });
    },
  );
});

/** Besides those by labels, the schema offers exactly the orders that the generator chooses from. */
async function expectEveryOrder(gateway: GatewayWithTokens, space: Space): Promise<void> {
  const caller = await gateway.as({});
  const { data } = await caller.post<{
    type: { enumValues: { name: string; description: string | null }[] };
  }>(`{ type: __type(name: "${toTypeName(space)}OrderField") { enumValues { name description } } }`);
  const ofFields = data?.type.enumValues.filter(({ description }) => !description?.startsWith('The label'));
  const offered = ofFields?.map(({ name }) => name) ?? [];
  expect(new Set(offered)).toEqual(new Set(listSortableFields(space).map(toEnumValue)));
}

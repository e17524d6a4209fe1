import { expect, onTestFinished, test } from 'vitest';
import { startWithTokens } from '../../../support/callers.js';
import { startGateway } from '../../../support/gateway.js';
import { scaleCases } from '../../../support/full-size.js';
import { seed } from '../../../support/setup/seed.js';
import { LiveClient } from '../../changes/live/live-client.js';
import { findDifference, gatewaySettings } from './check-queries.js';
import { Dice } from '../../../support/dice.js';
import { generateQuery } from './generate-queries.js';
import { generateWorld } from './generate-world.js';
import { type Row, type Space, idOf } from './model.js';
import { computeData } from './oracle.js';
import { printSelections } from './print-query.js';
import { VisibleRows } from './visible-rows.js';
import { startWorld, toTypeName } from './world-cluster.js';

const queriesPerPolicy = 3;

/** Changes one field in some rows of the model, and returns the updates. A query that ignores that field then misses the change. */
function changeRows(dice: Dice, space: Space): readonly Row[] {
  const fields = [...space.fields, ...space.secrets].filter(
    ({ name }) => ![...space.key, 'serial'].includes(name),
  );
  const treeField = fields.find(({ references }) => references === space);
  const field = treeField !== undefined && dice.chance(0.5) ? treeField : dice.oneOf(fields);
  return dice.someOf(space.rows.slice(1), 1, 20).map((row) => {
    // A parent that precedes its row makes no cycle.
    const parent = dice.oneOf(space.rows.slice(0, space.rows.indexOf(row)));
    const value = field === treeField ? parent['id'] : dice.oneOf(space.rows)[field.name];
    const changes = { [field.name]: value ?? null };
    Object.assign(row, changes);
    return { id: idOf(space, row), ...changes };
  });
}

test(`live queries with derived fields, a tree and rules follow each write: seed ${seed}`, async () => {
  const dice = new Dice(seed);
  const world = generateWorld(dice, 'memtx', { hasDerived: true, maxRows: 40 });
  const cluster = await startWorld(world);
  const gateway = await startWithTokens(cluster, gatewaySettings);
  onTestFinished(() => gateway.stop());
  const writer = await startGateway(cluster);
  onTestFinished(() => writer.stop());

  const queries = [];
  for (const policy of world.policies) {
    const [sub, claims] = dice.oneOf(Object.entries(world.claimsByUser).slice(2));
    const caller = await gateway.as({ sub, ...claims }, policy.permission);
    const client = new LiveClient(caller, { patches: world.policies.indexOf(policy) % 2 === 0 });
    for (let count = 0; count < queriesPerPolicy; count += 1) {
      const selections = generateQuery({ dice, policy }, world.spaces);
      queries.push({ policy, claims, selections, ...client.live(printSelections(selections)) });
    }
  }

  for (let round = 0; round < scaleCases(15); round += 1) {
    const space = dice.oneOf(world.spaces);
    const type = toTypeName(space);
    const input = { [space.name]: changeRows(dice, space) };
    await writer.ask(
      `mutation ($input: Update${type}sInput!) { update${type}s(input: $input) { __typename } }`,
      { input },
    );

    for (const { policy, claims, selections, results } of queries) {
      const expected = computeData(new VisibleRows(policy, claims), selections);
      const message = `${printSelections(selections)} after ${JSON.stringify(input)}`;
      const findProblem = () =>
        results.at(-1)?.errors ?? findDifference(results.at(-1)?.data, expected, 'data');
      await expect.poll(findProblem, { timeout: 30_000, message }).toBeNull();
    }
  }
  expect(queries.some(({ results }) => results.length > 1)).toBe(true);
});

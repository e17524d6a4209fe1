import { describe, expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { configWith } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { compileSettings } from '../../support/compiled.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';

const node = 'a1';
const declare = (code: object = {}, keys: object = {}) => ({
  spaces: { items: { fields: fieldsOf('id:unsigned code:string', { code }), rows: [[1, 'AbC']], ...keys } },
});
const draft = declare({ lowercase: true });

/** Resolves to a node that leads, and has no declaration. */
async function startEmptyNode(settings: object = declare()): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({
    names: [node],
    adjust: withSettings(settings),
    storesDeclaration: 'never',
  });
  onTestFinished(() => cluster.stop());
  await cluster.restart(node);
  await cluster.waitForLeader();
  return cluster;
}

const readCode = (cluster: TestCluster) => cluster.evaluate(node, 'return box.space.items:get(1)[2]');
const readHash = async (cluster: TestCluster) => (await cluster.status(node)).declaration?.hash;

test('a node applies no draft at a reload or a restart, and then converts the rows for its release', async () => {
  const cluster = await startEmptyNode();
  await cluster.storeDeclaration();
  await waitForSchema(cluster);
  const { hash } = cluster.definition.declaration;

  await cluster.reconfigure(withSettings(draft));
  await cluster.evaluate(node, "require('config'):reload()");
  await waitForSchema(cluster);
  await cluster.kill(node);
  await cluster.restart(node);
  await waitForSchema(cluster);
  expect([await readHash(cluster), await readCode(cluster)]).toEqual([hash, 'AbC']);

  await cluster.storeDeclaration();
  await waitForSchema(cluster);
  expect(await readCode(cluster)).toBe('abc');
});

test('the first gateway installs its declaration, and a second one with another file does not', async () => {
  const cluster = await startEmptyNode();
  expect((await cluster.status(node)).lacksDeclaration).toContain('Start a gateway');

  const first = await startGateway(cluster);
  onTestFinished(() => first.stop());
  const rows = { items: { nodes: [{ code: 'AbC' }] } };
  expect(await first.ask('{ items { nodes { code } } }')).toEqual(rows);

  const second = await startGateway(cluster, { CLUSTER_CONFIG: await configWith(cluster, draft.spaces) });
  onTestFinished(() => second.stop());
  await expect(second.ask('{ items { totalCount } }')).rejects.toMatchObject({ codes: ['NOT_AVAILABLE'] });
  await cluster.call(node, 'records.write', { op: 'install', declaration: compileSettings(draft) });
  expect(await readHash(cluster)).toBe(cluster.definition.declaration.hash);
  expect(await first.ask('{ items { nodes { code } } }')).toEqual(rows);
});

describe('on data whose declaration is not compiled', () => {
  const forgetCompiledForm = `
    local list = box.space._schema:get('records_declarations')[2]
    list[1].compiled = nil
    box.space._schema:replace({'records_declarations', list})`;

  test("the gateway's user can install only what alters nothing, even under the stored hash", async () => {
    const former = { spaces: { ...declare({ unique: true }).spaces, tags: declare().spaces.items } };
    const cluster = await startEmptyNode(former);
    await cluster.storeDeclaration();
    await waitForSchema(cluster);
    await cluster.evaluate(node, forgetCompiledForm);
    await cluster.kill(node);
    await cluster.restart(node);
    await cluster.waitForLeader();

    const { hash } = cluster.definition.declaration;
    const install = (declaration: object) =>
      cluster.call(node, 'records.write', { op: 'install', declaration });
    const refusal = { status: 'rejected', message: expect.stringContaining('employee-gateway upgrade') };
    const harmful = [
      declare({ unique: true, lowercase: true }),
      declare(),
      { spaces: { items: { fields: fieldsOf('id:unsigned'), removed: ['code'] } } },
      { ...declare({ unique: true }), removed_spaces: ['tags'] },
    ];
    for (const settings of harmful)
      expect(await install({ ...compileSettings(settings), hash })).toMatchObject(refusal);
    expect(await install(compileSettings(declare({ unique: true })))).toMatchObject(refusal);

    expect(await install(compileSettings(former))).toMatchObject({ status: 'ok' });
    expect([await readHash(cluster), await readCode(cluster)]).toEqual([hash, 'AbC']);
  });
});

test('a space can be larger than a tuple, and its compiled form goes with its last declaration', async () => {
  const rows = Array.from({ length: 7_000 }, (_, index) => [index + 1, 'é'.repeat(100)]);
  const cluster = await startEmptyNode(declare({}, { rows }));
  await cluster.storeDeclaration();
  await waitForSchema(cluster);
  expect(await cluster.evaluate(node, 'return box.space.items:len()')).toBe(rows.length);

  const countPieces = () =>
    cluster.evaluate(
      node,
      `return box.space._schema:pairs():filter(function(row) return row[1]:startswith('records_compiled_') end):length()`,
    );
  expect(await countPieces()).toBe(3);
  await cluster.reconfigure(withSettings(declare()));
  await cluster.storeDeclaration();
  await waitFor('only the small space is stored', async () => (await countPieces()) === 1);
});

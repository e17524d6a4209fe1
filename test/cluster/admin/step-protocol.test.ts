import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { prepareStepCall, stepRefusalCodes } from '../../../src/admin/steps/step-protocol.js';
import { stepTable, type NodeStepArguments, type NodeStepName } from '../../../src/admin/steps/step-table.js';
import { compileConfig } from '../../../src/config/compiled-config.js';
import { omitUnchangedSpaces } from '../../../src/records/declaration/compile.js';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { compileSettings } from '../../support/compiled.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/* Compares the table of steps with the Lua of a real node. */

const node = 'instance001';
const stepNames = Object.keys(stepTable).toSorted();
/** The modules of records/operator that have no steps. */
const helperModules = [
  'build_plan',
  'constraint_plan',
  'estimates',
  'expiry_plan',
  'hiding_plan',
  'integrity_plan',
  'limit_plan',
  'plan',
  'plan_warnings',
  'removed_referrers',
  'space_plan',
  'steps',
  'undo_rows',
];
const declareBooks = (fields: string) => ({ books: { fields: fieldsOf(fields) } });

describe('a node', () => {
  const calledSteps = new Set<string>();
  let cluster: TestCluster;
  const lua = (chunk: string, ...args: readonly unknown[]) => cluster.evaluate(node, chunk, ...args);

  async function run<Name extends NodeStepName>(step: Name, ...args: NodeStepArguments<Name>) {
    calledSteps.add(step);
    const call = prepareStepCall(step, ...args);
    const output = await lua(`return ${call.expression}`);
    return call.parseOutput(node, String(output));
  }

  /** Replaces a function of a Lua module until the test ends. */
  async function replaceFunction(module: string, name: string, replacement: string): Promise<void> {
    const member = `require('${module}').${name}`;
    await lua(`rawset(_G, 'original', ${member}); ${member} = ${replacement}`);
    onTestFinished(async () => {
      await lua(`${member} = rawget(_G, 'original')`);
    });
  }

  beforeAll(async () => {
    cluster = await TestCluster.prepare({
      names: [node],
      adjust: withSettings({ spaces: declareBooks('id:unsigned') }),
    });
    await cluster.restart(node);
    await waitForSchema(cluster);
  });
  afterAll(() => cluster.stop());

  test('has exactly the steps and the codes that the commands know', async () => {
    const files = readdirSync(join(bundledApplicationDir, 'records/operator'));
    const modules = files
      .map((file) => basename(file, '.lua'))
      .filter((name) => !helperModules.includes(name));
    for (const module of modules)
      expect(
        await lua(`return package.loaded['records.operator.${module}'] ~= nil`),
        `${module} is loaded at the start`,
      ).toBe(true);

    const listSteps = `local names = {}
      for _, module in ipairs({...}) do
        for name in pairs(require('records.operator.' .. module)) do table.insert(names, module .. '.' .. name) end
      end
      table.sort(names)
      return names`;
    expect(await lua(listSteps, ...modules)).toEqual(stepNames);

    const codes = Object.fromEntries(stepRefusalCodes.map((code) => [code, code]));
    expect(await lua(`return require('records.operator.steps').CODES`)).toEqual(codes);
  });

  test('takes the argument of each step, and returns a result that the table parses', async () => {
    const { hash } = cluster.definition.declaration;
    const running = await compileConfig(cluster.definition);
    const { variant, digest } = running.summary;
    const options = { tests_all: false, settings: {} };
    const withTitle = compileSettings({ spaces: declareBooks('id:unsigned title:string?') });
    expect(await run('release.plan', { ...options, declaration: withTitle })).toMatchObject({
      steps: [{ subject: 'books.title', text: 'add the field' }],
      running: { spaces: declareBooks('id:unsigned') },
    });
    await run('release.reload');
    expect(await run('upgrade.read')).toEqual([]);
    expect(await run('upgrade.read_all')).toMatchObject([{ hash }]);
    await run('upgrade.store', { declarations: [running], current_hash: hash });
    await run('release.store', running);
    await run('release.wait_for_position', await run('release.wait_for_schema'));
    expect(await run('release.progress')).toMatchObject({ variant, obstacles: [] });
    await run('release.announce', { id: 'first', hash });
    const firstPage = { space: 'books', position: 2, type: 'string', after: undefined };
    expect(await run('release.read_values', firstPage)).toEqual({ ids: [], values: [] });

    expect(await run('members.list')).toMatchObject([{ name: node }]);
    await run('members.expel', '00000000-0000-4000-a000-000000000001');

    const backup = { id: 'first' };
    await run('backup.begin', backup);
    await run('backup.renew', backup);
    expect(await run('backup.wait_for_moves', backup)).toBe(true);
    const snapshot = await run('backup.snapshot', backup);
    expect(await run('backup.release_buckets', backup)).toBe(true);
    const chunk = await run('backup.read', { ...backup, name: snapshot?.files[0] ?? '', offset: 0 });
    expect(Buffer.from(chunk ?? '', 'base64url').toString()).toMatch(/^SNAP/);
    await run('backup.finish', backup);
    expect(await run('backup.snapshot', backup)).toBeNull();

    expect(await run('erasure.buckets')).toBe('');
    expect(await run('erasure.erase', { hash, space: 'books', ids: [1] })).toEqual({
      changes: 0,
      results: 0,
      tasks: 0,
    });
    const search = { hash, space: 'books', ids: [1], referrer: { space: 'books', field: 'id' } };
    expect(await run('erasure.find_referrers', search)).toEqual([]);
    expect(await run('erasure.erase_references', search)).toBe(0);
    const movedRow = {
      space: 'books',
      first: null,
      last: 1,
      last_of_key: 1,
      sources: {},
      finding: undefined,
    };

    const undo = { hash, rows: [movedRow] };
    expect(await run('undo.apply', undo)).toMatchObject([{ code: 'MOVED', field: [] }]);
    expect(await run('undo.check', undo)).toMatchObject([{ rejection: { code: 'MOVED' } }]);

    expect(await run('release.retire_others', { variant, in_use: [] })).toMatchObject({
      silent_gateways: [],
    });
    const { books } = declareBooks('id:unsigned');
    const declaration = omitUnchangedSpaces(compileSettings({ spaces: { books, shelves: books } }), running);
    const planOfChanges = await run('release.plan', { ...options, declaration, running_digest: digest });
    expect(planOfChanges).toMatchObject({
      steps: [{ subject: 'shelves', text: 'create the space' }],
      warnings: [],
      layouts: [{ name: 'shelves' }],
    });
    expect(planOfChanges?.running).toBeUndefined();
    expect(await run('release.plan', { ...options, declaration, running_digest: 'another' })).toBeNull();

    const { dataId } = await run('archive.identify');
    expect(await run('archive.mark', { dataId, archivedUntil: undefined })).toMatchObject({
      nodeId: 1,
    });
    expect(await run('archive.mark', { dataId: 'another', archivedUntil: undefined })).toBeNull();
    await run('archive.retire');

    const uncalledSteps = stepNames.filter((name) => !calledSteps.has(name));
    expect(uncalledSteps).toEqual([]);
  });

  test('counts the rows that a long change has processed', async () => {
    const before = await run('release.progress');
    await lua(`box.space.books:replace({1})
        require('records.storage.backfill').rewrite({name = 'books'}, 1, function() end)
        box.space.books:delete(1)`);
    const after = await run('release.progress');
    expect(after.processed_rows).toBe(before.processed_rows + 1);
  });

  test('refuses a second backup with FAILED', async () => {
    await run('backup.begin', { id: 'first' });
    await expect(run('backup.begin', { id: 'second' })).rejects.toMatchObject({ code: 'FAILED' });
    await run('backup.finish', { id: 'first' });
  });

  test('refuses a step that only older commands call', async () => {
    const output = await lua(
      `return require('records.operator.steps').run('release.plan_with_options', ('{}'):hex())`,
    );
    expect(() => prepareStepCall('release.progress').parseOutput(node, String(output))).toThrow(
      'This command is older than the nodes',
    );
  });

  test('refuses with NOT_LEADER while it cannot write', async () => {
    await replaceFunction('replicaset.leadership', 'may_write', 'function() return false end');
    await expect(run('release.progress')).rejects.toMatchObject({
      code: 'NOT_LEADER',
    });
  });

  test('lets a command repeat a write after a conflict', async () => {
    await replaceFunction(
      'records.changes.history',
      'encode_id',
      'function() box.error(box.error.TRANSACTION_CONFLICT) end',
    );
    const erasure = run('erasure.erase', {
      hash: cluster.definition.declaration.hash,
      space: 'books',
      ids: [1],
    });
    await expect(erasure).rejects.toMatchObject({
      code: 'INTERRUPTED',
    });
  });

  test('refuses a reload during another reload with RELOADING', async () => {
    await replaceFunction(
      'config',
      'info',
      `function() return {status = 'reload_in_progress', alerts = {}} end`,
    );
    await expect(run('release.reload')).rejects.toMatchObject({ code: 'RELOADING' });
  });
});

import { describe, expect, test } from 'vitest';
import { declareManySpaces } from '../../../tools/testkit/many-spaces.js';
import { sectionOf, type Adjust } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { operate } from '../../support/processes/commands.js';

/* What the module `config` of Tarantool 3 shows to other Lua code on a node. */

const small = declareManySpaces({ spaceCount: 2, fieldCount: 8 });
const large = declareManySpaces({ spaceCount: 20, fieldCount: 8 });

describe('the module config', needs('Tarantool 3'), () => {
  const cluster = useCluster({ names: ['a1'], adjust: small });
  const lua = (chunk: string) => cluster().evaluate('a1', `local config = require('config') ${chunk}`);
  const isReplaced = () => lua(`return rawget(config, '_store') ~= nil`);

  async function reload(adjust: Adjust): Promise<void> {
    await cluster().reconfigure(adjust);
    await lua('config:reload()');
  }

  /** Resolves to the spaces that each method shows. */
  const readSpaces = () =>
    lua(`
      local path = {'roles_cfg', 'roles.records', 'spaces'}
      local function pick(scope) return scope.roles_cfg['roles.records'].spaces end
      return {
        own = config:get(path),
        by_name = config:get(path, {instance = 'a1'}),
        by_string = config:get('roles_cfg', {instance = 'a1'})['roles.records'].spaces,
        whole = pick(config:get('', {instance = 'a1'})),
        cluster = pick(config:cluster_config()),
      }`);

  async function expectSpacesOf(adjust: Adjust): Promise<void> {
    const config = { roles_cfg: { 'roles.records': {} } };
    adjust(config);
    const { spaces } = sectionOf(config, 'roles_cfg', 'roles.records');
    expect(await readSpaces()).toEqual({
      own: spaces,
      by_name: spaces,
      by_string: spaces,
      whole: spaces,
      cluster: spaces,
    });
  }

  test('shows a small declaration, and keeps its private method', async () => {
    await expectSpacesOf(small);
    expect(await isReplaced()).toBe(false);
  });

  test('shows a large declaration after a reload and after a restart', async () => {
    await reload(large);
    await expectSpacesOf(large);
    expect(await isReplaced()).toBe(true);

    await waitForSchema(cluster());
    await cluster().kill('a1');
    await cluster().restart('a1');
    await cluster().waitForLeader();
    await expectSpacesOf(large);
    expect(await isReplaced()).toBe(true);
  });

  test('check warns only if the method is replaced on an untested version', async () => {
    await waitForSchema(cluster());
    await lua(`rawset(_G, 'version', _TARANTOOL) _TARANTOOL = '3.10.9-0-g0'`);
    expect(await operate(cluster(), 'check')).not.toContain('config-reader');

    await lua(`_TARANTOOL = '3.99.1-0-g0'`);
    const output = await operate(cluster(), 'check');
    await lua('_TARANTOOL = version');
    const hasWarning = /^warning +config-reader +a1: .* Tarantool 3\.99\.1/m.test(output);
    expect(hasWarning).toBe(await isReplaced());
  });

  test('merges a space that an inner scope overrides, and fills in variables', async () => {
    await reload((config) => {
      large(config);
      const spaces = ['roles_cfg', 'roles.records', 'spaces'] as const;
      sectionOf(config, ...spaces, 'ac_records')['description'] = 'On {{ instance_name }}';
      const [group = ''] = Object.keys(sectionOf(config, 'groups'));
      const settings = structuredClone(sectionOf(config, 'roles_cfg', 'roles.records'));
      sectionOf(settings, 'spaces', 'ab_records')['description'] = 'Inner';
      sectionOf(config, 'groups', group)['roles_cfg'] = { 'roles.records': settings };
    });
    const merged = { ab_records: { description: 'Inner' }, ac_records: { description: 'On a1' } };
    expect(await readSpaces()).toMatchObject({ own: merged, by_name: merged });
  });

  test('gets its private method back for a small declaration', async () => {
    await reload(small);
    await expectSpacesOf(small);
    expect(await isReplaced()).toBe(false);
  });
});

import { describe, expect, test } from 'vitest';
import { declareManySpaces } from '../../../tools/testkit/many-spaces.js';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { operate } from '../../support/processes/commands.js';

/* A node ignores the spaces in its file, and Tarantool 3 would take seconds to process many of them. */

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

  const hasSpaces = () => lua(`return config:get('roles_cfg')['roles.records'].spaces ~= nil`);

  test('keeps its private method for a small declaration', async () => {
    expect([await isReplaced(), await hasSpaces()]).toEqual([false, true]);
  });

  test('gets no large declaration, at a reload or a restart', async () => {
    await reload(large);
    expect([await isReplaced(), await hasSpaces()]).toEqual([true, false]);

    await cluster().kill('a1');
    await cluster().restart('a1');
    await cluster().waitForLeader();
    expect([await isReplaced(), await hasSpaces()]).toEqual([true, false]);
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

  test('gets its private method back for a small declaration', async () => {
    await reload(small);
    expect([await isReplaced(), await hasSpaces()]).toEqual([false, true]);
  });
});

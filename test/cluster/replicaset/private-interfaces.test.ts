/* What a node does on a Tarantool that is too old, or lacks an interface: replicaset/private_interfaces.lua. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { declareManySpaces } from '../../../tools/testkit/many-spaces.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { TestCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

const tarantool = await findTestTarantool();

/** Runs Lua in a process without a database, and returns its result. */
function evaluate(chunk: string): unknown {
  const script = `print(require('json').encode((function() ${chunk} end)())) os.exit(0)`;
  const options = { cwd: bundledApplicationDir, encoding: 'utf8' } as const;
  return JSON.parse(execFileSync(tarantool.path, ['-e', script], options));
}

const listInterfaces = (condition = 'true'): string[] =>
  z.array(z.string()).parse(
    evaluate(`
      local names = {}
      for name, interface in pairs(require('replicaset.private_interfaces').BY_NAME) do
          if ${condition} then table.insert(names, name) end
      end
      table.sort(names)
      return names`),
  );

/**
 * Lua: defines check_without(name), which runs a fresh check in an environment that lacks one interface, and returns the error and the
 * warnings. Tarantool itself still needs the interface, so the environment has stand-ins for what exists only on a running node.
 */
const defineCheck = `
  local ffi = require('ffi')
  local function check_without(missing)
      local function keep(name, value) return name ~= missing and value or nil end
      local function refuse(name) assert(name:gsub('^probe_', '') ~= missing) return name end
      local warnings = {}
      local modules = {
          config = setmetatable({
              _config_file = keep('config._config_file', 'config.yaml'),
              _instance_name = keep('config._instance_name', 'a1'),
              _configdata = keep('config._configdata', {get = print}),
          }, {__index = {
              _register_source = keep('config._register_source', require('config')._register_source),
              _store = keep('config._store', require('config')._store),
          }}),
          ffi = {
              cdef = ffi.cdef,
              C = setmetatable({}, {__index = function(_, name) return ffi.C[refuse(name)] end}),
              typeof = function(name) return ffi.typeof(refuse(name)) end,
              new = function(name, ...) return ffi.new(refuse(name), ...) end,
              offsetof = function(name, field) return ffi.offsetof(refuse(name), field) end,
          },
          log = {warn = function(text, ...) table.insert(warnings, text:format(...)) end},
      }
      local environment = setmetatable({
          require = function(name) return modules[name] or require(refuse(name)) end,
          box = {
              cfg = setmetatable({}, keep('the metatable of box.cfg', {__call = print})),
              txn_id = keep('box.txn_id', print),
              schema = {space = {format = keep('box.schema.space.format', box.schema.space.format)}},
              internal = {
                  memtx_tx_gc = keep('box.internal.memtx_tx_gc', box.internal.memtx_tx_gc),
                  tuple = {bless = keep('box.internal.tuple.bless', box.internal.tuple.bless)},
              },
          },
      }, {__index = _G})
      local interfaces = setfenv(loadfile('replicaset/private_interfaces.lua'), environment)()
      local has_passed, err = pcall(interfaces.check)
      return {error = not has_passed and err or nil, warnings = warnings}
  end`;

const checkWithoutEach = (names: readonly string[]): unknown =>
  evaluate(`${defineCheck} return {${names.map((name) => `check_without('${name}')`).join(', ')}}`);

const mentioning = (name: string): unknown =>
  expect.stringMatching(
    new RegExp(`^Tarantool 3[\\d.]+ lacks ${RegExp.escape(name)}\\. .* Tarantool 3\\.8\\.3 to 3\\.10\\.0`),
  );

async function readFolder(folder: string): Promise<Map<string, Buffer>> {
  const names = (await readdir(folder)).filter((name) => name !== 'node.log' && !name.endsWith('.sock'));
  return new Map(
    await Promise.all(names.map(async (name) => [name, await readFile(join(folder, name))] as const)),
  );
}

describe('the check of private interfaces', needs('Tarantool 3'), () => {
  test('knows each interface that the Lua code names, and only get() reaches an optional one', () => {
    const usePattern =
      /\bC\.(box_\w+)|\b(box\.internal(?:\.\w+)+)|require\('(internal\.[\w.]+)'\)|\bconfig(?:'\))?[.:](_\w+)\b(?! =)/g;
    const used = globSync('**/*.lua', { cwd: bundledApplicationDir })
      .filter((file) => file !== 'replicaset/private_interfaces.lua')
      .flatMap((file) => {
        const code = readFileSync(join(bundledApplicationDir, file), 'utf8').replaceAll(
          /--.*|private_interfaces(?:'\))?\.get\(.*?\)/g,
          '',
        );
        return [...code.matchAll(usePattern)];
      })
      .map(([, symbol, internal, module, field]) => symbol ?? internal ?? module ?? `config.${field}`);
    const required = listInterfaces('interface.without == nil');
    const onlyOnTarantool2 = ['box.internal.schema_version', 'box_txn_id'];

    expect(used).toContain('box_tuple_ref');
    expect(used.filter((name) => ![...required, ...onlyOnTarantool2].includes(name))).toEqual([]);
  });

  test('names each required interface that is missing, and stops', () => {
    const names = listInterfaces('interface.without == nil');
    expect(names).toContain('config._register_source');
    expect(checkWithoutEach(names)).toEqual(names.map((name) => ({ error: mentioning(name), warnings: [] })));
  });

  test('names each optional interface that is missing, and goes on', () => {
    const names = listInterfaces('interface.without ~= nil');
    expect(names).toContain('config._store');
    expect(checkWithoutEach(names)).toEqual(names.map((name) => ({ warnings: [mentioning(name)] })));
  });
});

/** Lets a node run `lua` before Tarantool reads config.yaml. */
async function preload(cluster: TestCluster, node: string, lua: string): Promise<void> {
  const path = join(cluster.directory, `preload-${node}.lua`);
  await writeFile(path, lua);
  cluster.setEnvironment(node, { TT_PRELOAD: path });
}

const readLog = (cluster: TestCluster, node: string) =>
  readFile(join(cluster.dataDirectory(node), 'node.log'), 'utf8');

describe('a node', needs('Tarantool 3'), () => {
  test('misses nothing on this Tarantool, and leaves its data alone on one that it refuses', async () => {
    const cluster = await TestCluster.start({ names: ['a1'] });
    onTestFinished(() => cluster.stop());
    expect(await readLog(cluster, 'a1')).not.toContain(' lacks ');
    await cluster.kill('a1', 'SIGTERM');
    const files = await readFolder(cluster.dataDirectory('a1'));

    const refusals = {
      "rawset(_G, '_TARANTOOL', '3.8.2-0-g0')":
        'Tarantool 3.8.2 is too old for this package. Upgrade Tarantool first, to 3.8.3 or later (tested: 3.10.0)',
      'box.internal.tuple.bless = nil': 'lacks box.internal.tuple.bless',
    };
    for (const [lua, message] of Object.entries(refusals)) {
      await preload(cluster, 'a1', lua);
      await cluster.restart('a1');
      expect(await cluster.process('a1').exited).toMatchObject({ code: 1 });
      expect(await readLog(cluster, 'a1')).toContain(message);
      expect(await readFolder(cluster.dataDirectory('a1'))).toEqual(files);
    }
  });

  test('founds, joins, reloads and serves without any optional interface', async () => {
    const names = ['a1', 'a2'];
    const adjust = declareManySpaces({ spaceCount: 20, fieldCount: 8 });
    const cluster = await TestCluster.prepare({ names, adjust });
    onTestFinished(() => cluster.stop());
    const hideOptional = `
      for _, interface in pairs(require('replicaset.private_interfaces').BY_NAME) do
          if interface.without ~= nil then interface.find = function() return nil end end
      end`;
    for (const name of names) await preload(cluster, name, hideOptional);
    await cluster.restart(...names);
    const leader = await cluster.waitForLeader();
    await waitForSchema(cluster);

    const log = await readLog(cluster, leader);
    for (const name of listInterfaces('interface.without ~= nil')) expect(log).toContain(`lacks ${name}. `);
    const sweep = `
      local rows = box.schema.space.create('rows')
      rows:create_index('id')
      box.atomic(function() for id = 1, 1000 do rows:insert({id}) end end)
      require('records.storage.row_versions').sweep()
      return rows:len()`;
    expect(await cluster.evaluate(leader, sweep)).toBe(1000);
    // After the writes, because this reload can pause the node for long enough to cause an election.
    await cluster.evaluate(leader, "require('config'):reload()");

    const follower = names.find((name) => name !== leader) ?? '';
    const { exited } = cluster.process(follower);
    await cluster
      .evaluate(follower, "require('fiber').new(require('replicaset.process').restart, 'test')")
      .catch(() => null);
    expect(await exited).toMatchObject({ code: 1 });
    expect(await readLog(cluster, follower)).toContain('cannot restart in place');
    // The final checks of the cluster send each kind of request.
    await cluster.restart(follower);
    await waitFor('a node leads', () => cluster.leader());
  });
});

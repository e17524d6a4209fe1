import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { chooseLogin, readClusterConfig } from '../../../src/config/cluster-config.js';
import { ConfigWatcher } from '../../../src/config/config-watcher.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseSettings } from '../../../src/config/settings.js';
import { writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { groupByShard, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { MemoryLog } from '../replicaset/memory-log.js';

let path: string;
let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'config-watcher-'));
  path = join(directory, 'config.yaml');
  await write(['a', 'b', 'c']);
});
afterEach(() => rm(directory, { recursive: true }));

type Adjust = Parameters<typeof writePrivateConfig>[1]['adjust'];

const write = (names: readonly string[], adjust?: Adjust): Promise<void> => {
  const ports = new Map(names.map((name, index) => [name, 3301 + index]));
  return writePrivateConfig(path, { reader: null, addresses: { ports }, adjust });
};

/** A watcher after its first check, and the node lists that it reports. */
async function watch({ intervalMs = 60_000 } = {}) {
  const settings = parseSettings({ CLUSTER_CONFIG: path }, { cwd: directory, packageRoot });
  const cluster = await readClusterConfig(path);
  const login = chooseLogin(cluster, { user: 'gateway', password: null });
  const log = new MemoryLog();
  const changes: string[] = [];
  const watcher = new ConfigWatcher({
    cluster,
    login,
    settings,
    log,
    intervalMs,
    onNodes: ({ nodes }) => changes.push(nodes.map(({ name, port }) => `${name}:${port}`).join(' ')),
  });
  await watcher.checkNow();
  return { watcher, log, changes };
}

describe('the watcher of config.yaml', () => {
  test('reports added, removed and moved nodes, and nothing else', async () => {
    const { watcher, changes, log } = await watch();
    await write(['a', 'b', 'c', 'd']);
    await watcher.checkNow();
    await watcher.checkNow();
    await write(['b', 'd']);
    await watcher.checkNow();
    await write(['b', 'd'], (config) => (config['memtx'] = { memory: 123_456_789 }));
    await watcher.checkNow();
    expect(changes).toEqual(['a:3301 b:3302 c:3303 d:3304', 'b:3301 d:3302']);
    expect(log.lines).toEqual(Array(2).fill(`info Node list changed in ${path}; reconnecting`));
  });

  test.each([
    ['that is not YAML', () => writeFile(path, 'groups: ['), 'it is not YAML'],
    ['that is half written', () => writeFile(path, ''), 'it must be a mapping'],
    ['that was deleted', () => rm(path), 'the file does not exist'],
    [
      'with an alias where quotes are missing',
      () => writeFile(path, 'credentials: {}\niproto:\n  listen: [{uri: *:3302}]\n'),
      'it is not YAML: line 3, column 18: unknown alias: name an earlier &anchor, or put quotes around a string that begins with *',
    ],
    ['that merges a number', () => writeFile(path, '<<: 3\n'), 'Tarantool has no merge keys (<<)'],
    [
      'that contains itself',
      () => writeFile(path, 'groups: &all\n  groups: *all\n  replicasets: *all\n  instances: *all\n'),
      'invalid content: Maximum call stack size exceeded',
    ],
    ['of another replica set', () => write(['a'], renameReplicaSet), 'the replica set is other instead of'],
    [
      'that keeps the results of writes for too short',
      () => write(['a'], forget),
      'REQUEST_TIMEOUT_MS is 10000, but',
    ],
  ])('logs an invalid file once and keeps the node list: a file %s', async (_, spoil, problem) => {
    const { watcher, changes, log } = await watch();
    await spoil();
    await watcher.checkNow();
    await watcher.checkNow();
    expect(changes).toEqual([]);
    expect(log.lines).toEqual([expect.stringContaining(problem)]);
    expect(log.lines[0]).toMatch(/^error .*The node list stays unchanged$/s);
    await write(['a', 'b', 'c']);
    await watcher.checkNow();
    expect(log.lines.slice(1)).toEqual([`info ${path} is valid again; node list unchanged`]);
    await write(['a', 'b']);
    await watcher.checkNow();
    expect(changes).toEqual(['a:3301 b:3302']);
  });

  test('logs that a new password needs a restart', async () => {
    const { watcher, log } = await watch();
    await write(['a', 'b', 'c'], (config) => {
      Object(config['credentials']).users.gateway.password = 'another';
    });
    await watcher.checkNow();
    expect(log.lines).toEqual(['warn The password of gateway has changed; restart the gateway to use it']);
  });

  test('follows the nodes if config.yaml takes the password from the environment', async () => {
    const { watcher, changes } = await watch();
    await write(['a', 'b'], (config) => {
      config['config'] = { context: { secret: { from: 'env', env: 'SECRET' } } };
      Object(config['credentials']).users.gateway.password = '{{ context.secret }}';
    });
    await watcher.checkNow();
    expect(changes).toHaveLength(1);
  });

  test('logs once that other spaces need a release', async () => {
    const { watcher, log } = await watch();
    await write(['a', 'b', 'c'], addSpace);
    await watcher.checkNow();
    await watcher.checkNow();
    expect(log.lines).toEqual([
      'warn The declared spaces have changed; run employee-gateway release to use them',
    ]);
  });

  test('reports added and removed shards, but none with another bucket count', async () => {
    await write(['a'], sharded(30));
    const { watcher, changes, log } = await watch();
    for (const [names, count] of [
      [['a', 'b'], 30],
      [['b'], 30],
      [['b', 'c'], 60],
    ] as const) {
      await write(names, sharded(count));
      await watcher.checkNow();
    }
    expect(changes).toEqual(['a:3301 b:3302', 'b:3301']);
    expect(log.lines.at(-1)).toMatch(/^warn sharding.bucket_count cannot change.* set it to 30 again/);
  });

  test('logs that new sharding needs a restart', async () => {
    await write(['a'], groupByShard);
    const { watcher, changes, log } = await watch();
    await write(['a', 'b'], sharded(30));
    await watcher.checkNow();
    expect(changes).toEqual([]);
    expect(log.lines).toEqual([expect.stringMatching(/^warn Sharding was added; restart the gateway/)]);
  });

  test('polls the file until it is stopped', async () => {
    const { watcher, changes } = await watch({ intervalMs: 5 });
    watcher.start();
    await write(['a', 'b', 'c', 'd']);
    await waitFor('the change is reported', () => changes.length > 0);
    await watcher.stop();
    await write(['a']);
    await watcher.checkNow();
    expect(changes).toEqual(['a:3301 b:3302 c:3303 d:3304']);
  });

  test('ignores a text that only one poll has read: it can be half written', async () => {
    const { watcher, changes } = await watch();
    await write(['a']);
    const half = await readFile(path);
    // A write to a named pipe waits for its reader, so the first poll gets exactly this text.
    await rm(path);
    execFileSync('mkfifo', [path]);
    watcher.start();
    await writeFile(path, half);
    await rm(path);
    await write(['a', 'b', 'c', 'd']);
    await watcher.checkNow();
    await watcher.stop();
    expect(changes).toEqual(['a:3301 b:3302 c:3303 d:3304']);
  });

  test('sees a new file that has the size and the time of the old one', async () => {
    const { atime, mtime, size } = await stat(path);
    const { watcher, changes } = await watch({ intervalMs: 5 });
    watcher.start();
    const another = `${path}.another`;
    await writeFile(another, (await readFile(path, 'utf8')).replaceAll('3301', '3309'));
    await utimes(another, atime, mtime);
    expect((await stat(another)).size).toBe(size);
    await rename(another, path);
    await waitFor('the change is reported', () => changes.length > 0);
    await watcher.stop();
    expect(changes).toEqual(['a:3309 b:3302 c:3303']);
  });
});

const sharded =
  (bucketCount: number): Adjust =>
  (config) => {
    groupByShard(config);
    withSharding({ bucket_count: bucketCount })(config);
  };

const renameReplicaSet: Adjust = (config) => {
  const { group001 } = Object(config['groups']);
  group001.replicasets = { other: group001.replicasets.replicaset001 };
};

const addSpace: Adjust = (config) => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'title', type: 'string' },
  ];
  Object(config['roles_cfg'])['roles.records'].spaces.rooms = { fields };
};

const forget: Adjust = (config) => {
  Object(config['roles_cfg'])['roles.records'].idempotency_ttl = 1;
};

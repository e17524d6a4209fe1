import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { PrivateCluster, type PrivateClusterOptions } from '../../../tools/testkit/private-cluster.js';
import { type Adjust, sectionOf } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { expectCleanLogs } from '../../support/final-checks.js';
import { GraphQLFailure, startGateway } from '../../support/gateway.js';
import { expectAlerts, expectAlertsDuring, type Scrape, scrape } from '../../support/hosts/prometheus.js';
import { Writers } from '../../support/load/writers.js';
import { needs } from '../../support/needs.js';
import { Launched } from '../../support/processes/launched.js';
import { waitForLinks } from '../../support/replication.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Alerts come before the harm, and only then. FULL_SIZE=1 uses the sizes of deploy/, and prints how early they come. */

const isFullSize = process.env['FULL_SIZE'] === '1';
const mebibyte = 2 ** 20;
const memory = (isFullSize ? 512 : 192) * mebibyte;
const logBytes = (isFullSize ? 512 : 8) * mebibyte;
const rowBytes = 200_000;
const node = 'instance001';

const adjust: Adjust = (config) => {
  Object.assign(config, { memtx: { memory } });
  // A busy machine must cause no election.
  sectionOf(config, 'replication')['timeout'] = 1;
  sectionOf(config, 'roles_cfg', 'roles.records', 'spaces')['notes'] = {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'text', type: 'string', max: rowBytes },
    ],
  };
};

const withFsync: Adjust = (config) => adjust(Object.assign(config, { wal: { mode: 'fsync' } }));

/** Nodes and a gateway for one test. */
async function start(options: Partial<PrivateClusterOptions> = {}) {
  const tarantool = await findTestTarantool();
  const cluster = await PrivateCluster.start({ tarantool, adjust, beforeStop: expectCleanLogs, ...options });
  onTestFinished(() => cluster.stop());
  await waitForLinks(cluster);
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  const open = () => startGateway(cluster, { METRICS_ADDRESS: address });
  let gateway = await open();
  onTestFinished(() => gateway.stop());
  await gateway.ask('mutation { addNote(input: {id: 1, text: "First"}) { note { id } } }');
  return {
    cluster,
    gateway: () => gateway,
    restartGateway: async () => {
      await gateway.stop();
      gateway = await open();
    },
    scrapeWhen: (isReady: (samples: Scrape) => boolean | Promise<boolean>): Promise<Scrape> => {
      const probe = async () => {
        const samples = await scrape(address);
        return (await isReady(samples)) ? samples : null;
      };
      return waitFor('the metrics show the state', probe, { timeoutMs: 30_000 });
    },
    run: async (...args: readonly string[]) => {
      const command = new Launched([process.execPath, bundledProgram, ...args], {
        CLUSTER_CONFIG: cluster.definition.path,
      });
      await command.exit();
      return command.output;
    },
  };
}

type Site = Awaited<ReturnType<typeof start>>;

const valueOf = (samples: Scrape, metric: string, name = node) =>
  samples[`node_${metric}{node="${name}"}`] ?? NaN;
const countOf = (samples: Scrape, metric: string) =>
  Object.entries(samples).filter(([key, value]) => key.startsWith(`${metric}{`) && value === 1).length;

/** The metrics, once they show the leader, the running nodes, and the links between them. */
const scrapeSettled = ({ cluster, scrapeWhen }: Site) =>
  scrapeWhen(async (samples) => {
    const { length } = cluster.running;
    return (
      valueOf(samples, 'is_leader', await cluster.waitForLeader()) === 1 &&
      countOf(samples, 'node_reachable') === length &&
      countOf(samples, 'replication_up') === length * (length - 1)
    );
  });

/** Resolves to the metrics while the node is down, and afterwards. */
async function restartNode(site: Site, name: string, signal: NodeJS.Signals): Promise<readonly Scrape[]> {
  await site.cluster.kill(name, signal);
  const down = await scrapeSettled(site);
  await site.cluster.restart(name);
  return [down, await scrapeSettled(site)];
}

const add = 'mutation ($text: String!) { addNote(input: {text: $text}) { note { id } } }';
const update = 'mutation ($text: String!) { updateNote(input: {id: 1, text: $text}) { note { id } } }';
/** Random, because logs are compressed. */
const write = ({ gateway }: Site, mutation: string) =>
  gateway().ask(mutation, { text: randomBytes(0.75 * rowBytes).toString('base64') });

/** Writes until a write fails, and resolves to the number of the others. */
async function countRemainingWrites(site: Site, mutation: string): Promise<number> {
  const startedAt = performance.now();
  for (let count = 0; ; count += 1) {
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
    try {
      await write(site, mutation);
    } catch (error) {
      if (!(error instanceof GraphQLFailure)) throw error;
      const lead = `${count} writes, ${(count * rowBytes) / 1e6} MB, ${seconds} s before ${error.codes.join()}`;
      if (isFullSize) process.stdout.write(`${expect.getState().currentTestName}: ${lead}\n`);
      return count;
    }
  }
}

test('no alert fires for a release, transfers and restarts; LeaderFlapping does for the third crash', async () => {
  const site = await start({ adjust: withFsync });
  const { cluster } = site;
  const writers = new Writers('During maintenance', [site.gateway().url]);
  onTestFinished(() => writers.stop());
  const scrapes = [await scrapeSettled(site)];
  await cluster.reconfigure((config) => {
    withFsync(config);
    sectionOf(config, 'roles_cfg', 'roles.records', 'spaces')['tags'] = {
      fields: [{ name: 'id', type: 'unsigned' }],
    };
  });
  scrapes.push(await scrapeSettled(site));
  expect(await site.run('release')).toMatch(/released/i);
  scrapes.push(await scrapeSettled(site));
  // Each node is stopped while it leads: the worst order.
  for (const name of cluster.names) {
    await site.gateway().ask(`mutation { transferLeadership(to: "${name}") { leader { name } } }`);
    scrapes.push(await scrapeSettled(site), ...(await restartNode(site, name, 'SIGTERM')));
  }
  await writers.stop();
  for (let count = 0; count < 3; count += 1) {
    await site.restartGateway();
    scrapes.push({}, await scrapeSettled(site));
  }
  expect(scrapes.filter((samples) => samples['failovers_total'])).toEqual([]);
  expect(await site.run('check')).toMatch(
    /^ok +durability +wal.mode is fsync on instance001, instance002, instance003/m,
  );

  const crash = async () => restartNode(site, await cluster.waitForLeader(), 'SIGKILL');
  scrapes.push(...(await crash()), ...(await crash()));
  await expectAlertsDuring(scrapes, []);
  await expectAlertsDuring([...scrapes, ...(await crash())], [{ alertname: 'LeaderFlapping' }]);
});

/** Adds small rows directly, until a node uses this share of its memory. Entries in the change log would be freed again. */
async function fillMemory({ cluster }: Site, share: number, name = node): Promise<void> {
  const leader = await cluster.waitForLeader();
  const addRows = `local notes, text = box.space.notes, ('x'):rep(2000)
    local last = math.max(1e6, notes.index[0]:max().id)
    box.atomic(function()
      require('records.catalog.triggers').skip_transaction()
      for id = last + 1, last + 1000 do notes:insert({id, text}) end
    end)`;
  for (;;) {
    const { used = 0, limit = 0 } = (await cluster.status(name)).memory ?? {};
    if (used >= share * limit) return;
    await cluster.evaluate(leader, addRows);
    const rowsOn = (each: string) => cluster.evaluate(each, 'return box.space.notes:len()');
    await waitFor(`${name} has the rows`, async () => (await rowsOn(name)) === (await rowsOn(leader)));
  }
}

test('NodeMemoryLow comes before large rows are refused, and NodeMemoryFragmented stays until a restart', async () => {
  const site = await start({ names: [node] });
  await fillMemory(site, 0.801);
  const low = await site.scrapeWhen((samples) => valueOf(samples, 'memory_used_ratio') > 0.8);
  await expectAlerts([low], [{ alertname: 'NodeMemoryLow', node }]);
  expect(await countRemainingWrites(site, add)).toBeGreaterThan(0);

  // Frees most slabs, but no large block.
  const remove =
    'box.atomic(function(first) for id = first, first + 1500 do box.space.notes:delete(id) end end, ...) collectgarbage()';
  for (let first = 0; first < memory / 2000; first += 2000)
    await site.cluster.evaluate(node, remove, 1e6 + first);
  const fragmented = await site.scrapeWhen((samples) => valueOf(samples, 'memory_used_ratio') < 0.7);
  await expectAlerts([fragmented], [{ alertname: 'NodeMemoryFragmented', node }]);
  expect(await site.run('check')).toMatch(/^error +memory +instance001 uses .*, but has reserved 100 %/m);

  // Without a snapshot, the node would repeat the same writes from its log.
  await site.cluster.evaluate(
    node,
    "require('fiber').create(function() rawset(_G, 'snapshot', box.snapshot()) end)",
  );
  await waitFor('the snapshot is made', () => site.cluster.evaluate(node, "return rawget(_G, 'snapshot')"), {
    timeoutMs: 60_000,
  });
  await site.cluster.kill(node, 'SIGTERM');
  await site.cluster.restart(node);
  await site.cluster.waitForLeader();
  await write(site, add);
  await expectAlerts([await scrapeSettled(site)], []);
});

test('NodeMemoryLow comes before the results of recent writes reach their limit', async () => {
  const site = await start({ names: [node] });
  await write(site, update);
  const copyResult = `local last = box.space.requests.index.applied_at:max()
    for i = 1, 5 do
      box.space.requests:insert(last:update({{'=', 1, require('uuid').str()}, {'=', 'applied_at', last.applied_at + i}}))
    end
    collectgarbage()`;
  while (((await site.cluster.status(node)).memory?.outcomes ?? 1) <= 0.8)
    await site.cluster.evaluate(node, copyResult);
  const low = await site.scrapeWhen((samples) => valueOf(samples, 'outcomes_used_ratio') > 0.8);
  await expectAlerts([low], [{ alertname: 'NodeMemoryLow', node }]);
  expect(await site.run('check')).toMatch(
    /^warning +memory +instance001 uses 8\d % of the memory for the results/m,
  );
  expect(await countRemainingWrites(site, update)).toBeGreaterThan(0);
});

test('a follower with less memory is named before and after it runs out, and when config.yaml no longer has it', async () => {
  const small = 'instance003';
  const instances = ['groups', 'group001', 'replicasets', 'replicaset001', 'instances'];
  const site = await start({
    adjust: (config) => {
      adjust(config);
      config['memtx'] = { memory: 2 * memory };
      sectionOf(config, ...instances, small)['memtx'] = { memory };
    },
  });
  await site.gateway().ask(`mutation { transferLeadership(to: "${node}") { leader { name } } }`);
  await fillMemory(site, 0.801, small);
  await site.scrapeWhen((samples) => valueOf(samples, 'memory_used_ratio', small) > 0.8);
  const low = { alertname: 'NodeMemoryLow', node: small };
  await expectAlerts([await scrapeSettled(site)], [low]);

  await fillMemory(site, 0.55);
  const stopped = await site.scrapeWhen(
    (samples) => samples[`replication_up{node="${small}",peer="${node}"}`] === 0,
  );
  await expectAlerts([stopped], [low, { alertname: 'ReplicationStopped', node: small, peer: node }]);
  expect((await site.run('check')).match(/(?<=^error +memory +)\w+/gm)).toEqual([small]);

  const id = Number(await site.cluster.evaluate(small, 'return box.info.id'));
  await site.cluster.kill(small);
  expect(await site.run('topology')).toMatch(new RegExp(`${small} +\\S+ +unreachable +${id} `));
  await site.cluster.removeNodes([small], adjust);
  for (const command of ['topology', 'check'])
    expect(await site.run(command)).toMatch(
      new RegExp(`member ${id} \\(${small}\\) .* not in config.yaml[^]*expel ${id}`),
    );
});

/** A Tarantool whose data directory is a small file system that only it sees. */
async function onSmallDisk(bytes: number) {
  const tarantool = await findTestTarantool();
  const directory = await mkdtemp(join(tmpdir(), 'small-disk-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'tarantool');
  const mount = `mount -t tmpfs -o size=${bytes} disk "$TT_WAL_DIR" && exec "$0" "$@"`;
  await writeFile(path, `#!/bin/sh\nexec unshare -Urm sh -c '${mount}' '${tarantool.path}' "$@"\n`, {
    mode: 0o755,
  });
  return { ...tarantool, path };
}

test('NodeDiskLow comes before the disk is full', needs('user namespaces'), async () => {
  const site = await start({
    names: [node],
    tarantool: await onSmallDisk(1.25 * logBytes + 2 * mebibyte),
    adjust: (config) => {
      adjust(config);
      Object.assign(config, { memtx: { memory: 3 * memory }, snapshot: { by: { wal_size: logBytes } } });
    },
    beforeStop: undefined,
  });
  await expectAlerts([await scrapeSettled(site)], []);
  for (let bytes = 0; bytes < logBytes / 8; bytes += rowBytes) await write(site, add);
  const low = await site.scrapeWhen(
    (samples) => valueOf(samples, 'disk_free_bytes') < valueOf(samples, 'disk_needed_bytes'),
  );
  await expectAlerts([low], [{ alertname: 'NodeDiskLow', node }]);
  expect(await site.run('check')).toMatch(
    /^error +disk +instance001 has \d+ MiB free in \S+, and needs \d+ MiB/m,
  );
  expect(await countRemainingWrites(site, add)).toBeGreaterThan(0);
});

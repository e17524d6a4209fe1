import { randomInt } from 'node:crypto';
import { isMap, parseDocument, visit } from 'yaml';
import { parseClusterConfig, readConfigText } from '../config/cluster-config.js';
import { type Configuration, readConfiguration } from '../config/configuration.js';
import { loadDotEnv } from '../config/dot-env.js';
import { findReplicaSets } from '../config/instances.js';
import { asMap } from '../config/scopes.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import type { DisposeStack } from '../base/dispose-stack.js';
import { OperatorError } from '../base/errors.js';
import { tryLock } from '../local/locks.js';
import { probePort } from '../local/ports.js';
import { checkLogin } from '../local/preflight.js';
import { defaultClusterConfigIn, packageRoot } from '../base/package-root.js';

/** Options that name addresses or files of the project's own nodes, or keep shards from getting equal shares. */
const ownOptions = Object.entries({
  '': ['iproto.listen', 'replication.peers', 'log', 'process'],
  'iproto.advertise.': ['client', 'peer.uri', 'peer.params', 'sharding.uri', 'sharding.params'],
  'sharding.': ['weight', 'lock', 'rebalancer_mode', 'rebalancer_disbalance_threshold'],
}).flatMap(([prefix, names]) => names.map((name) => (prefix + name).split('.')));

/** All buckets begin on one shard, and the start waits until they are spread. */
const bucketsPerShard = 10;

/** The configuration of `start`, but on free ports of loopback and with this data directory. Rejects with OperatorError. */
export async function readTestConfiguration(dataDir: string, releases: DisposeStack): Promise<Configuration> {
  const dotEnvWarnings = await loadDotEnv(process.env);
  const ownSettings = { HOST: '127.0.0.1', PORT: '0', TRUSTED_PROXIES: '', METRICS_ADDRESS: '' };
  const given = await readConfiguration({ ...process.env, ...ownSettings, DATA_DIR: dataDir });
  const { path, isPlain, spaces } = given.cluster;
  if (path === defaultClusterConfigIn(packageRoot))
    throw new OperatorError(`No config.yaml of a project is in ${process.cwd()} or above`, [
      'set the option `project` to its folder',
    ]);
  if (isPlain || spaces.some(({ isExisting }) => isExisting))
    throw new OperatorError(`${path} describes a cluster that runs elsewhere`, [
      'new nodes would lack its existing spaces: set CLUSTER_CONFIG to a file with roles.records that declares them as its own',
    ]);
  checkLogin(given);
  const configText = await rewriteConfig(given, releases);
  const cluster = parseClusterConfig(path, configText);
  return { ...given, cluster, configText, warnings: [...dotEnvWarnings, ...given.warnings] };
}

async function rewriteConfig({ cluster }: Configuration, releases: DisposeStack): Promise<string> {
  const text = await readConfigText(cluster.path);
  // This schema keeps the spelling of each scalar, from which Tarantool takes its type.
  const document = parseDocument(text.replace(/\r\n?/g, '\n'), { schema: 'failsafe' });
  // Instances can share their options.
  visit(document, { Alias: (_, alias) => document.createNode(alias.resolve(document)?.clone()) });
  const replicaSets = findReplicaSets(asMap(parseTarantoolYaml(text).value));
  for (const { name, variables } of replicaSets.flatMap(({ instances }) => instances)) {
    const group = ['groups', variables['group_name']];
    const replicaSet = [...group, 'replicasets', variables['replicaset_name']];
    const instance = [...replicaSet, 'instances', name];
    for (const scope of [[], group, replicaSet, instance])
      for (const path of ownOptions.map((option) => [...scope, ...option]))
        if (document.hasIn(path)) document.deleteIn(path);
    if (!isMap(document.getIn(instance))) document.setIn(instance, document.createNode({}));
    const uri = `127.0.0.1:${await reservePort({ cluster, releases })}`;
    document.setIn([...instance, 'iproto', 'listen'], document.createNode([{ uri }]));
  }
  if (cluster.bucketCount !== null)
    document.setIn(['sharding', 'bucket_count'], String(bucketsPerShard * cluster.replicaSets.length));
  return document.toString({ lineWidth: 0 });
}

/** Below the ports of outgoing connections, which could take that of a killed node. The lock keeps other tests from it. */
async function reservePort(owner: Parameters<typeof tryLock>[1]): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const port = randomInt(14_000, 20_000);
    if (owner.cluster.nodes.some((node) => node.port === port)) continue;
    if (!(await tryLock(`test port ${port}`, owner))) continue;
    if ((await probePort({ host: '127.0.0.1', port })).kind === 'free') return port;
  }
  throw new OperatorError('Found no free port of 127.0.0.1 from 14000 to 19999', []);
}

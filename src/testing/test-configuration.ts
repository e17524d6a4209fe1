import { randomInt } from 'node:crypto';
import { type Document, isMap, parseDocument, visit } from 'yaml';
import { asObject } from '../base/json.js';
import { parseClusterConfig, readConfigText } from '../config/cluster-config.js';
import { type Configuration, readConfiguration } from '../config/configuration.js';
import { loadDotEnv } from '../config/dot-env.js';
import { findReplicaSets } from '../config/instances.js';
import { assertSafeOptions } from '../config/options/unsafe-options.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import { OperatorError } from '../base/errors.js';
import { tryLock } from '../local/locks.js';
import { probePort } from '../local/ports.js';
import { checkLogin } from '../local/preflight.js';
import { getDefaultClusterConfigPath, packageRoot } from '../base/package-root.js';

/*
 * Adapts the configuration of a project for its tests. The test gateway and its Tarantool nodes get their own ports and
 * data, so that they can run beside the project's development cluster, and beside other tests.
 */

/** The options of config.yaml that the nodes of a test must not inherit. */
const removedOptions = [
  // These options name addresses or files of the project's regular nodes.
  'iproto.listen',
  'replication.peers',
  'log',
  'process',
  // The top level gets the mode of tests.
  'wal.mode',
  'iproto.advertise.client',
  'iproto.advertise.peer.uri',
  'iproto.advertise.peer.params',
  'iproto.advertise.sharding.uri',
  'iproto.advertise.sharding.params',
  // These options can keep shards from getting equal shares of the data.
  'sharding.weight',
  'sharding.lock',
  'sharding.rebalancer_mode',
  'sharding.rebalancer_disbalance_threshold',
];

/** Few buckets make the start fast: all buckets begin on one shard, and the start waits until they are spread. */
const bucketsPerShard = 10;

// The ports of the nodes are below the ephemeral range, where an outgoing connection could take the port of a killed node.
const firstPort = 14_000;
const lastPort = 19_999;
const maxPortAttempts = 100;

/**
 * Reads the configuration of the project in the working directory, but with free loopback ports and this data directory.
 * The ports stay reserved until `releases` is disposed. Rejects with OperatorError.
 */
export async function readTestConfiguration(
  dataDir: string,
  releases: AsyncDisposableStack,
): Promise<Configuration> {
  const dotEnvWarnings = await loadDotEnv(process.env);
  // Port 0 lets the system choose a free port. The empty values turn off settings that the project may have.
  const testSettings = { HOST: '127.0.0.1', PORT: '0', TRUSTED_PROXIES: '', METRICS_ADDRESS: '' };
  const original = await readConfiguration({ ...process.env, ...testSettings, DATA_DIR: dataDir });
  checkProjectIsTestable(original);
  assertSafeOptions(original.cluster);
  checkLogin(original);

  const configText = await buildTestConfigText(original, releases);
  const cluster = parseClusterConfig(original.cluster.path, configText);
  return { ...original, cluster, configText, warnings: [...dotEnvWarnings, ...original.warnings] };
}

function checkProjectIsTestable({ cluster }: Configuration): void {
  const isPackageDefault = cluster.path === getDefaultClusterConfigPath(packageRoot);
  if (isPackageDefault) {
    throw new OperatorError(`No config.yaml of a project is in ${process.cwd()} or above`, [
      'set the option `project` to its folder',
      'the example inside the package is no project: `employee-gateway init` copies it into one',
    ]);
  }

  // In select-only mode, and for a space with `isExisting`, another program creates the spaces. The new nodes of a test would lack them.
  const needsExistingCluster = cluster.isSelectOnly || cluster.spaces.some(({ isExisting }) => isExisting);
  if (needsExistingCluster) {
    throw new OperatorError(`${cluster.path} describes a cluster that runs elsewhere`, [
      'test nodes would lack the spaces that another program creates: set CLUSTER_CONFIG to a file in which roles.records creates these spaces',
    ]);
  }
}

/** Returns the text of config.yaml without `removedOptions`, and with a newly reserved port for each instance. */
async function buildTestConfigText(
  { cluster }: Configuration,
  releases: AsyncDisposableStack,
): Promise<string> {
  const text = await readConfigText(cluster.path);
  const document = parseEditableDocument(text);
  const config = asObject(parseTarantoolYaml(text).value);
  const instances = findReplicaSets(config).flatMap((replicaSet) => replicaSet.instances);

  for (const { name, variables } of instances) {
    // An instance inherits options from the top level (the empty path), from its group, and from its replica set.
    const groupPath = ['groups', variables['group_name']];
    const replicaSetPath = [...groupPath, 'replicasets', variables['replicaset_name']];
    const instancePath = [...replicaSetPath, 'instances', name];
    for (const scopePath of [[], groupPath, replicaSetPath, instancePath]) removeOptions(document, scopePath);

    // An instance without options can have an empty value in place of a map.
    if (!isMap(document.getIn(instancePath))) document.setIn(instancePath, document.createNode({}));
    const port = await reservePort({ cluster, releases });
    const listen = document.createNode([{ uri: `127.0.0.1:${port}` }]);
    document.setIn([...instancePath, 'iproto', 'listen'], listen);
  }

  // The data of a test need not survive a power failure.
  if (!isMap(document.get('wal'))) document.set('wal', document.createNode({}));
  document.setIn(['wal', 'mode'], 'write');
  if (cluster.bucketCount !== null) {
    const bucketCount = bucketsPerShard * cluster.replicaSets.length;
    document.setIn(['sharding', 'bucket_count'], String(bucketCount));
  }
  return document.toString({ lineWidth: 0 });
}

function parseEditableDocument(text: string): Document {
  const textWithUnixNewlines = text.replace(/\r\n?/g, '\n');
  // The failsafe schema keeps the spelling of each scalar, from which Tarantool infers its type.
  const document = parseDocument(textWithUnixNewlines, { schema: 'failsafe' });
  // Instances can share options through an alias. Each alias becomes a copy, so that an edit changes only one instance.
  visit(document, { Alias: (_, alias) => document.createNode(alias.resolve(document)?.clone()) });
  return document;
}

function removeOptions(document: Document, scopePath: readonly unknown[]): void {
  for (const option of removedOptions) {
    const path = [...scopePath, ...option.split('.')];
    if (document.hasIn(path)) document.deleteIn(path);
  }
}

/** Finds a free port, and takes a lock that keeps other tests from choosing the same port. */
async function reservePort(lockOwner: Parameters<typeof tryLock>[1]): Promise<number> {
  for (let attempt = 0; attempt < maxPortAttempts; attempt++) {
    const port = randomInt(firstPort, lastPort + 1);
    const isUsedByProject = lockOwner.cluster.nodes.some((node) => node.port === port);
    if (isUsedByProject) continue;

    const hasLock = await tryLock(`test port ${port}`, lockOwner);
    if (!hasLock) continue;

    const probe = await probePort({ host: '127.0.0.1', port });
    if (probe.kind === 'free') return port;
  }
  throw new OperatorError(`Found no free port of 127.0.0.1 from ${firstPort} to ${lastPort}`, []);
}

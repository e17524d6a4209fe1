import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Document, isSeq, visit } from 'yaml';
import { asMap, valueAt } from '../../config/scopes.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';
import { defaultClusterConfigIn, packageRoot } from '../../base/package-root.js';
import { isAtLeast } from '../../select-only/session.js';
import type { Findings } from './config-text.js';
import type { SurveyedSpace } from './survey.js';

const shippedConfig = defaultClusterConfigIn(packageRoot);
const script = `dofile(${JSON.stringify(join(packageRoot, 'cluster/switch_to_election.lua'))})`;
const forVshard =
  'Take each step in every replica set, while no buckets move. Give the roles to the storages only, and keep your sharding options.';

/** What must change in the cluster for writes, and what that means. docs/existing-data.md has the same steps. */
export async function renderWriteSteps(
  { nodes, replicaSets, bucketCount }: Findings,
  spaces: readonly SurveyedSpace[],
): Promise<string> {
  const asynchronous = spaces.filter(({ isSync, isReplicated }) => isReplicated && !isSync);
  const steps = [
    !nodes.every((node) => isAtLeast(node, '3.3')) && [
      'Upgrade to Tarantool 3.7 or later (docs/operations.md has older versions that work), configured by a config.yaml.',
    ],
    nodes.some(({ storage }) => storage?.isOutdated) && [
      'Upgrade to vshard 0.1.41 or later. With an earlier one, the roles serve the rows, but no buckets are created or moved.',
    ],
    !replicaSets.every((each) => each.nodes.some(({ canLead }) => canLead)) && [
      'Have the master elected, on its console. Without this, the restarts below split the cluster and lose writes.',
      `  ${script}.lead()`,
    ],
    asynchronous.length > 0 && [
      'Make these spaces synchronous there, and remove their is_sync: false. Each write then waits for a majority.',
      'If one stays asynchronous, a failover can lose its acknowledged writes, and the old leader must then be rebuilt.',
      ...asynchronous.map(({ name }) => `  box.space[${JSON.stringify(name)}]:alter({is_sync = true})`),
    ],
    [
      "In the nodes' config.yaml, remove leader and database.mode, and add the printed roles_cfg and these lines.",
      'Any node can then become the master. With MVCC, a transaction can fail with a conflict, and must be repeated.',
      ...(await renderAdditions()).map((line) => `  ${line}`),
    ],
    [
      'Restart the replicas one by one, with this at the start of LUA_PATH. The role adds spaces and functions of its own.',
      `  ${dirname(shippedConfig)}/?.lua;`,
    ],
    [
      'Have the master resign, unless it is the only node. When it prints the new leader, restart it in the same way.',
      `  ${script}.resign()`,
    ],
    ["Run check and serve with the nodes' config.yaml, as the user gateway."],
  ].filter((step) => step !== false);
  return [
    'Reads work now: save the output as config.yaml in a new folder, and run employee-gateway serve there.',
    'Writes, live changes and other filters need these steps (docs/existing-data.md). The nodes need a copy of the named files.',
    ...(bucketCount === null ? [] : [forVshard]),
    '',
    ...steps.map((lines, at) => `${at + 1}. ${lines.join('\n   ')}`),
  ].join('\n');
}

/** The options of the shipped config.yaml that the guarantees depend on. */
async function renderAdditions(): Promise<readonly string[]> {
  const config = asMap(parseTarantoolYaml(await readFile(shippedConfig, 'utf8')).value);
  const privilegesOf = (user: string) => valueAt(config, 'credentials', 'users', user, 'privileges');
  const users = {
    gateway: { password: '<a new password>', privileges: privilegesOf('gateway') },
    '<the user of replication>': { privileges: privilegesOf('replicator') },
  };
  const document = new Document({
    roles: ['<your roles>', config['roles']].flat(),
    replication: {
      failover: 'election',
      election_timeout: valueAt(config, 'replication', 'election_timeout'),
      election_fencing_mode: 'strict',
    },
    database: config['database'],
    compat: config['compat'],
    iproto: { net_msg_max: valueAt(config, 'iproto', 'net_msg_max') },
    credentials: { users },
  });
  visit(document, {
    Scalar: (_key, _node, path) => {
      const parent = path.at(-1);
      if (isSeq(parent)) parent.flow = true;
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false }).trimEnd().split('\n');
}

import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Document, isSeq, visit } from 'yaml';
import { asObject } from '../../base/json.js';
import { valueAt } from '../../config/scopes.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';
import { getDefaultClusterConfigPath, packageRoot } from '../../base/package-root.js';
import { hasVersionAtLeast } from '../../select-only/session.js';
import type { AdoptionFindings } from './config-text.js';
import type { SurveyedSpace } from './survey.js';

const shippedConfigPath = getDefaultClusterConfigPath(packageRoot);
const electionScriptPath = join(packageRoot, 'cluster/switch_to_election.lua');
/** The Lua expression that loads the script which moves a replica set from a fixed master to elections. */
const loadElectionScript = `dofile(${JSON.stringify(electionScriptPath)})`;
const shardingNote =
  'Take each step in every replica set, while no buckets move. Give the roles to the storages only, and keep your sharding options.';

/** The lines of one numbered instruction. */
type StepLines = readonly string[];

/**
 * Renders the instructions that the command `adopt` prints: what an operator must change in an existing cluster
 * before the gateway can write to it. docs/existing-data.md has the same steps.
 */
export async function renderWriteSteps(
  findings: AdoptionFindings,
  spaces: readonly SurveyedSpace[],
): Promise<string> {
  const introduction = [
    'Reads and leadershipChanged work now: save the output as config.yaml in a new folder, and run employee-gateway serve there.',
    'The output has no password: set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD.',
    'Writes, changes of rows and live queries need these steps (docs/existing-data.md). The nodes need a copy of the named files.',
  ];
  const isSharded = findings.bucketCount !== null;
  if (isSharded) introduction.push(shardingNote);

  const configLines = await renderRequiredOptions();
  const steps = [...listPreparationSteps(findings, spaces), ...listInstallationSteps(configLines)];
  const numberedSteps = steps.map((lines, index) => `${index + 1}. ${lines.join('\n   ')}`);
  return [...introduction, '', ...numberedSteps].join('\n');
}

/** Returns a step for each precondition that the cluster does not meet yet. */
function listPreparationSteps(
  { nodes, replicaSets }: AdoptionFindings,
  spaces: readonly SurveyedSpace[],
): readonly StepLines[] {
  const steps: StepLines[] = [];
  // 3.3 is the oldest version that works. The message names 3.7, because a cluster that must be upgraded anyway
  // should get the recommended version.
  if (nodes.some((node) => !hasVersionAtLeast(node, '3.3'))) {
    steps.push([
      'Upgrade to Tarantool 3.7 or later (docs/operations.md has older versions that work), configured by a config.yaml.',
    ]);
  }

  if (nodes.some(({ storage }) => storage?.isOutdated)) {
    steps.push([
      'Upgrade to vshard 0.1.41 or later. With an earlier one, the roles serve the rows, but no buckets are created or moved.',
    ]);
  }

  // A node reports `canLead` only if it can be a candidate in elections.
  const usesElections = replicaSets.every((replicaSet) => replicaSet.nodes.some(({ canLead }) => canLead));
  if (!usesElections) {
    steps.push([
      'On the console of the master, make it the elected leader. Without this, the restarts below split the cluster and lose writes.',
      `  ${loadElectionScript}.lead()`,
    ]);
  }

  const asynchronousSpaces = spaces.filter(({ isSync, isReplicated }) => isReplicated && !isSync);
  if (asynchronousSpaces.length > 0) {
    steps.push([
      'On the console of the master, make these spaces synchronous, and remove their is_sync: false. Each write then waits for a majority.',
      'If a space stays asynchronous, a failover can lose its acknowledged writes, and the old leader must then be rebuilt.',
      ...asynchronousSpaces.map(({ name }) => `  box.space[${JSON.stringify(name)}]:alter({is_sync = true})`),
    ]);
  }
  return steps;
}

/** Returns the steps that install our Lua roles on the nodes, which every cluster needs. */
function listInstallationSteps(configLines: readonly string[]): readonly StepLines[] {
  return [
    [
      "In the nodes' config.yaml, remove leader and database.mode, and add the printed roles_cfg and these lines.",
      'Any node can then become the master. With MVCC, a transaction can fail with a conflict, and must be repeated.',
      ...configLines.map((line) => `  ${line}`),
    ],
    [
      'Restart the replicas one by one, with this at the start of LUA_PATH. The role adds spaces and functions of its own.',
      `  ${dirname(shippedConfigPath)}/?.lua;`,
    ],
    [
      'Have the master resign, unless it is the only node. When it prints the new leader, restart it in the same way.',
      `  ${loadElectionScript}.resign()`,
    ],
    [
      "Run check and serve with the nodes' config.yaml, as the new user gateway: unset the earlier user and password.",
    ],
  ];
}

/** Renders, as lines of YAML, the options of the package's own config.yaml that safe writes and failovers depend on. */
async function renderRequiredOptions(): Promise<readonly string[]> {
  const text = await readFile(shippedConfigPath, 'utf8');
  const config = asObject(parseTarantoolYaml(text).value);

  const getPrivileges = (user: string) => valueAt(config, 'credentials', 'users', user, 'privileges');
  const users = {
    gateway: { password: '<a new password>', privileges: getPrivileges('gateway') },
    '<the user of replication>': { privileges: getPrivileges('replicator') },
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

  // Lists of scalars are printed on one line: `[a, b]`.
  visit(document, {
    Scalar: (_key, _node, path) => {
      const parent = path.at(-1);
      if (isSeq(parent)) parent.flow = true;
    },
  });
  const yaml = document.toString({ lineWidth: 0, flowCollectionPadding: false });
  return yaml.trimEnd().split('\n');
}

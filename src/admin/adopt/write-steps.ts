import { dirname, join } from 'node:path';
import { getDefaultClusterConfigPath, packageRoot } from '../../base/package-root.js';
import { minTarantoolVersion } from '../../config/options/versions.js';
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
export function renderWriteSteps(findings: AdoptionFindings, spaces: readonly SurveyedSpace[]): string {
  const introduction = [
    'Reads and leadershipChanged work now: save the output as config.yaml in a new folder, and run employee-gateway serve there.',
    'The output has no password: set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD.',
    'Writes, changes of rows and live queries need these steps (docs/existing-data.md). The nodes need a copy of the named files.',
  ];
  const isSharded = findings.bucketCount !== null;
  if (isSharded) introduction.push(shardingNote);

  const steps = [...listPreparationSteps(findings, spaces), ...listInstallationSteps()];
  const numberedSteps = steps.map((lines, index) => `${index + 1}. ${lines.join('\n   ')}`);
  return [...introduction, '', ...numberedSteps].join('\n');
}

/** Returns a step for each precondition that the cluster does not meet yet. */
function listPreparationSteps(
  { nodes, replicaSets }: AdoptionFindings,
  spaces: readonly SurveyedSpace[],
): readonly StepLines[] {
  const steps: StepLines[] = [];
  if (nodes.some((node) => !hasVersionAtLeast(node, minTarantoolVersion)))
    steps.push([`Upgrade to Tarantool ${minTarantoolVersion} or later, configured by a config.yaml.`]);

  if (nodes.some(({ storage }) => storage?.isOutdated)) {
    steps.push([
      'Upgrade to vshard 0.1.41 or later. With an earlier one, a node with the roles does not start.',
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
function listInstallationSteps(): readonly StepLines[] {
  return [
    [
      "In the nodes' config.yaml, remove leader and database.mode, and add the printed roles_cfg and these lines.",
      'Keep your own replication.timeout. If the user of replication has privileges, add those of replicaset/default_options.lua.',
      'Any node can then become the master. The role turns on fsync and MVCC: a transaction can fail with a conflict, and must be repeated.',
      ...requiredLines.map((line) => `  ${line}`),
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

/** What the nodes need besides the defaults that come with the role. */
const requiredLines = [
  'roles: [<your roles>, roles.records, roles.failover]',
  'replication:',
  '  failover: election',
  // Tarantool's default. A restarted node with our shorter default would give up on the heartbeats of the other nodes.
  '  timeout: 1',
  'credentials:',
  '  users:',
  '    gateway:',
  '      password: <a new password>',
];

import { summarizeSpaceNames } from '../../base/repeated-warnings.js';
import { joinItemNames } from '../../config/instances.js';
import { NodeError } from '../../tarantool/errors.js';
import type { NodeDiagnosis, PrivilegeGrant } from '../../tarantool/node-diagnosis.js';
import { needsRelease, stoppedBuildAdvice } from '../../tarantool/rebuild-progress.js';
import { clockCheck } from './clock-check.js';
import {
  type ClusterFacts,
  type DiagnosedNode,
  listDiagnosedNodes,
  listReachableNodes,
} from './cluster-facts.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';

/**
 * The checks of the command `check` about the configuration that the nodes actually run with. Each node reports
 * that configuration as its "diagnosis".
 */
export const nodeConfigChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  'clock-skew': clockCheck,
  rights: {
    rule: 'The user of the gateway can call the functions that the gateway needs, and nothing else.',
    run: checkPrivileges,
  },
  fencing: {
    rule: 'A leader without a majority stops before another node can lead: strict fencing.',
    run: checkFencing,
  },
  synchronous: {
    rule: 'The spaces of the application are synchronous: acknowledged writes are on a majority.',
    run: checkSynchronousSpaces,
  },
  schema: {
    rule: 'All migrations have run.',
    run: checkSchema,
  },
  sequences: {
    rule: 'Names each existing space that generates no ids, with the statement that attaches a sequence.',
    run: listMissingSequences,
  },
  'start-hook': {
    rule: 'Tarantool 3 has loaded `internal/config/extras.lua`.',
    run: checkStartHook,
  },
  'config-reader': {
    rule: 'With a large declaration, the nodes run a version of Tarantool whose reading of `config.yaml` the role is tested with.',
    run: checkConfigReader,
  },
};

function checkPrivileges(facts: ClusterFacts): CheckVerdict | readonly CheckVerdict[] {
  const { user } = facts.login;
  const nodes = listDiagnosedNodes(facts);
  const missingErrors = groupByDefects(nodes, findUncallableFunctions).map(({ defects, nodeNames }) =>
    error(
      `${user} cannot call ${defects} on ${nodeNames}`,
      `add them to the privileges of ${user} in config.yaml, and restart the nodes`,
    ),
  );
  const excessErrors = groupByDefects(nodes, findExcessPrivileges).map(({ defects, nodeNames }) =>
    error(
      `${user} has privileges that it does not need on ${nodeNames}: ${defects}`,
      'remove them from config.yaml, and revoke them (box.schema.user.revoke)',
    ),
  );

  const problems = [...warnOfMissingDiagnoses(facts), ...missingErrors, ...excessErrors];
  if (problems.length > 0 || nodes.length === 0) return problems;
  const grants = nodes
    .flatMap(({ diagnosis }) => diagnosis.rights)
    .filter(({ object }) => object === 'function');
  const functionCount = new Set([...calledFunctions, ...grants.map(({ name }) => name)]).size;
  return ok(`${user} can call ${functionCount} functions and nothing else`);
}

function checkStartHook(facts: ClusterFacts): readonly CheckVerdict[] {
  const nodes = listDiagnosedNodes(facts).filter(({ diagnosis }) => diagnosis.lacksStartHook === true);
  if (nodes.length === 0) return [];
  return [
    warning(
      `${joinItemNames(nodes)} started without internal/config/extras.lua: the default options are missing, nodes without data can found a new replica set, ` +
        'a joining node can pause writes, and a nearly full node can fail to restart',
      "run require('internal.config.extras') on the Lua console, correct its error, and restart the node. " +
        'Tarantool Enterprise cannot load this file, because it has its own: copy replicaset/default_options.lua into config.yaml',
    ),
  ];
}

const listUntestedVersions = ({ untestedConfigVersion: version }: NodeDiagnosis) =>
  version === undefined ? [] : [version];

function checkConfigReader(facts: ClusterFacts): readonly CheckVerdict[] {
  return groupByDefects(listDiagnosedNodes(facts), listUntestedVersions).map(
    ({ defects: version, nodeNames }) =>
      warning(
        `${nodeNames}: to read the large declaration without a pause, the role replaces a private method of Tarantool, which is not tested with Tarantool ${version}`,
        'run the version of Tarantool that deploy/Dockerfile names, or try a release on a copy of the cluster first',
      ),
  );
}

function checkFencing(facts: ClusterFacts): readonly CheckVerdict[] {
  const nodesByMode = Map.groupBy(
    listDiagnosedNodes(facts),
    ({ diagnosis }) => diagnosis.fencing ?? 'unknown',
  );
  return [...nodesByMode].map(([mode, nodes]) => {
    const text = `${mode} on ${joinItemNames(nodes)}`;
    if (mode === 'strict') return ok(text);
    const risk = `${text}: two nodes can be writable at the same time`;
    const fix = 'set replication.election_fencing_mode to strict in config.yaml';
    // With `soft`, a leader without a majority steps down, but possibly after the next election. With `off`, it never does.
    return mode === 'soft' ? warning(risk, fix) : error(risk, fix);
  });
}

/** Returns errors for the spaces that the nodes report as asynchronous, and warnings for the spaces with `is_sync: false` in config.yaml. */
function checkSynchronousSpaces(facts: ClusterFacts): CheckVerdict | readonly CheckVerdict[] {
  const nodes = listDiagnosedNodes(facts);
  const errors = groupByDefects(nodes, listAsynchronousSpaces).map(({ defects, nodeNames }) =>
    error(
      `writes to ${defects} are not confirmed by a majority on ${nodeNames}`,
      'run box.space.<name>:alter({is_sync = true}) on the console of the leader',
    ),
  );
  const warnings = facts.cluster.spaces.filter(({ isSync }) => !isSync).map(warnOfAsynchronousSpace);
  const problems = [...errors, ...warnings];
  if (problems.length > 0) return problems;

  const spaces = nodes.flatMap(({ diagnosis }) => diagnosis.spaces);
  const spaceNames = new Set(spaces.map(({ name }) => name));
  return spaceNames.size === 0 ? [] : ok(summarizeSpaceNames([...spaceNames]));
}

const listAsynchronousSpaces = ({ spaces }: NodeDiagnosis): readonly string[] =>
  spaces.filter(({ isSynchronous }) => !isSynchronous).map(({ name }) => name);

const warnOfAsynchronousSpace = ({ name }: { readonly name: string }): CheckVerdict =>
  warning(
    `${name} is declared asynchronous: a failover can lose its acknowledged writes`,
    `run box.space['${name}']:alter({is_sync = true}) on the console of the leader, and remove is_sync: false`,
  );

function warnOfMissingDiagnoses(facts: ClusterFacts): readonly CheckVerdict[] {
  return listReachableNodes(facts).flatMap(({ name, status, diagnosis }) => {
    if (!(diagnosis instanceof NodeError)) return [];
    // A new shard grants privileges only after it has joined the other shards. The check `buckets` reports that wait.
    const isJoiningShard = status.awaitsGrants === true && status.buckets?.preparing != null;
    if (isJoiningShard) return [];

    return warning(
      `${name} does not return its configuration (${diagnosis.message}), so its privileges, schema, clock and options are not examined`,
      `install this version of the application on the nodes, and allow ${facts.login.user} to call records.diagnosis in config.yaml`,
    );
  });
}

/**
 * Groups the nodes that have the same defects, so that they share one finding. Nodes without defects are left out.
 * `defects` and `nodeNames` are lists separated by commas.
 */
function groupByDefects(
  nodes: readonly DiagnosedNode[],
  listDefects: (diagnosis: NodeDiagnosis) => readonly string[],
): readonly { defects: string; nodeNames: string }[] {
  const groups = Map.groupBy(nodes, ({ diagnosis }) => listDefects(diagnosis).join(', '));
  return [...groups]
    .filter(([defects]) => defects !== '')
    .map(([defects, group]) => ({ defects, nodeNames: joinItemNames(group) }));
}

/** Reports where the stored spaces differ from config.yaml; without differences, checks the schema version. */
function checkSchema(facts: ClusterFacts): readonly CheckVerdict[] {
  const nodes = listDiagnosedNodes(facts);
  if (nodes.length === 0) return [];

  const problems = new Set(nodes.flatMap(({ diagnosis }) => diagnosis.schema.problems));
  if (problems.size === 0) return [checkSchemaVersion(nodes)];

  const fix =
    'correct the rows, and the leader continues by itself; or change the declaration in config.yaml (docs/spaces.md)';
  return [...problems]
    .toSorted()
    .map((problem) => error(problem, needsRelease(problem) ? stoppedBuildAdvice : fix));
}

/** A missing sequence is no fault, because clients can give the ids. */
function listMissingSequences(facts: ClusterFacts): readonly CheckVerdict[] {
  const missing = listDiagnosedNodes(facts).flatMap(({ diagnosis }) => diagnosis.missingSequences ?? []);
  const texts = missing.map(
    ({ space, statement }) =>
      `a new row of ${space} needs its id. To generate ids, run on the leader: ${statement}`,
  );
  return [...new Set(texts)].map((text) => ok(text));
}

/** A leader creates the spaces of a new cluster within this time after it has got their declaration. */
const maxCreationSeconds = 10;

function isAwaitingFirstSpaces({ status }: DiagnosedNode): boolean {
  const { declaration, lacksDeclaration } = status;
  if (declaration === undefined) return lacksDeclaration !== undefined;
  return declaration.ageSeconds < maxCreationSeconds;
}

/** Compares the schema version of the stored data with the version that the code on the nodes expects. */
function checkSchemaVersion(nodes: readonly DiagnosedNode[]): CheckVerdict {
  // 0 before the first migration.
  const storedVersion = Math.max(...nodes.map(({ diagnosis }) => diagnosis.schema.stored ?? 0));
  const storedText = `schema version ${storedVersion || 'none'}`;

  const nodesByCodeVersion = Map.groupBy(nodes, ({ diagnosis }) => String(diagnosis.schema.version));
  if (nodesByCodeVersion.size > 1) {
    const versions = [...nodesByCodeVersion].map(
      ([version, group]) => `${version} on ${joinItemNames(group)}`,
    );
    return warning(
      `${storedText}, application ${versions.join(', ')}`,
      'finish the upgrade, one node at a time',
    );
  }

  const [codeVersion] = nodesByCodeVersion.keys();
  if (Number(codeVersion) === storedVersion) return ok(`version ${storedVersion}`);

  const text = `${storedText}, application ${codeVersion}`;
  if (storedVersion === 0 && nodes.some(isAwaitingFirstSpaces))
    return warning(text, 'the leader creates the spaces when the first gateway has started');
  if (Number(codeVersion) > storedVersion)
    return error(text, 'wait a second for the migration; if it fails, read the log of the leader');
  return warning(text, 'install the newer application on the nodes again');
}

/** Every function that a gateway calls on a node. */
export const calledFunctions: readonly string[] = [
  'replicaset.status',
  'records.get',
  'records.pages',
  'records.write',
  'records.diagnosis',
  'replicaset.transfer_leadership',
];

/** The data of releases up to 0.11.0 has a grant for this function. It allows no more than `records.pages`, and an upgraded node does not define it. */
const retiredFunction = 'records.count';

/** Returns the privileges that every Tarantool user has. */
const listBuiltInPrivileges = (user: string): readonly PrivilegeGrant[] => [
  { object: 'universe', name: '', privileges: 'session,usage' },
  { object: 'user', name: user, privileges: 'alter' },
];

/** Returns the functions that the gateway needs, but that its user may not call. */
function findUncallableFunctions({ rights, publicRights }: NodeDiagnosis): readonly string[] {
  const allRights = [...rights, ...publicRights];
  return calledFunctions.filter((name) => !allRights.some((right) => allowsCall(right, name)));
}

function allowsCall({ object, name, privileges }: PrivilegeGrant, functionName: string): boolean {
  if (!privileges.split(',').includes('execute')) return false;
  if (object === 'universe') return true;
  // An empty name stands for all functions.
  return object === 'function' && (name === functionName || name === '');
}

/** Describes the privileges of the user that no gateway needs, such as "read and write on space orders". */
export function findExcessPrivileges({
  user,
  rights,
}: Pick<NodeDiagnosis, 'user' | 'rights'>): readonly string[] {
  const callRights = [...calledFunctions, retiredFunction].map((name) => ({
    object: 'function',
    name,
    privileges: 'execute',
  }));
  const expectedRights = [...listBuiltInPrivileges(user), ...callRights];

  return rights.flatMap(({ object, name, privileges }) => {
    const expectedRight = expectedRights.find((right) => right.object === object && right.name === name);
    const expectedPrivileges = expectedRight?.privileges.split(',') ?? [];
    const excess = privileges.split(',').filter((privilege) => !expectedPrivileges.includes(privilege));
    if (excess.length === 0) return [];
    // The name can be empty.
    return [`${excess.join(' and ')} on ${object} ${name}`.trimEnd()];
  });
}

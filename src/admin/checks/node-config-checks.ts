import { NodeError } from '../../tarantool/errors.js';
import type { NodeDiagnosis, Right } from '../../tarantool/node-diagnosis.js';
import {
  type ClusterFacts,
  type DiagnosedNode,
  diagnosedNodes,
  groupBy,
  namesOf,
  reachableNodes,
} from './cluster-facts.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

/** The gateway does not read from a replica with a larger lag, which it measures with the clocks. */
const skewWarningMs = 1_000;
/** A node that starts with a larger lag (`replication.sync_lag`) does not take part in elections. */
const skewErrorMs = 10_000;

/** The configuration of the nodes, as they run with it. */
export const nodeConfigChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  'clock-skew': {
    rule: `The clocks of the nodes and of this machine differ by at most ${skewWarningMs / 1000} s.`,
    run: (facts) => {
      const measured = diagnosedNodes(facts).flatMap(({ name, skew }) =>
        skew === null ? [] : [{ name, ...skew }],
      );
      const found = measured.flatMap(({ name, aheadMs, withinMs }): readonly Finding[] => {
        const certainMs = Math.abs(aheadMs) - withinMs;
        if (certainMs <= skewWarningMs) return [];
        const direction = aheadMs > 0 ? 'ahead of' : 'behind';
        const text = `the clock of ${name} is ${Math.round(Math.abs(aheadMs))} ms ${direction} this machine's`;
        const fix = 'synchronize all machines by NTP (chrony, systemd-timesyncd)';
        return [certainMs > skewErrorMs ? error(text, fix) : warning(text, fix)];
      });
      if (found.length > 0 || measured.length === 0) return found;
      const max = Math.max(...measured.map(({ aheadMs, withinMs }) => Math.abs(aheadMs) + withinMs));
      return ok(`at most ${Math.ceil(max)} ms`);
    },
  },
  rights: {
    rule: 'The user of the gateway can call the functions that the gateway needs, and nothing else.',
    run: (facts) => {
      const { user } = facts.login;
      const nodes = diagnosedNodes(facts);
      const found = [
        ...missingDiagnostics(facts),
        ...findingsByList(
          nodes,
          ({ diagnosis }) => missingPrivileges(diagnosis),
          (functions, names) =>
            error(
              `${user} cannot call ${functions} on ${names}`,
              `add them to the privileges of ${user} in config.yaml, and restart the nodes`,
            ),
        ),
        ...findingsByList(
          nodes,
          ({ diagnosis }) => excessPrivileges(diagnosis),
          (privileges, names) =>
            error(
              `${user} has privileges that it does not need on ${names}: ${privileges}`,
              'remove them from config.yaml, and revoke them (box.schema.user.revoke)',
            ),
        ),
      ];
      if (found.length > 0) return found;
      return ok(`${user} can call ${calledFunctions.length} functions and nothing else`);
    },
  },
  fencing: {
    rule: 'A leader without a majority stops before another node can lead: strict fencing.',
    run: (facts) =>
      [...groupBy(diagnosedNodes(facts), ({ diagnosis }) => diagnosis.fencing ?? 'unknown')].map(
        ([mode, nodes]) => {
          const text = `${mode} on ${namesOf(nodes)}`;
          if (mode === 'strict') return ok(text);
          const risk = `${text}: two nodes can be writable at the same time`;
          const fix = 'set replication.election_fencing_mode to strict in config.yaml';
          return mode === 'soft' ? warning(risk, fix) : error(risk, fix);
        },
      ),
  },
  synchronous: {
    rule: 'The spaces of the application are synchronous: acknowledged writes are on a majority.',
    run: (facts) => {
      const nodes = diagnosedNodes(facts);
      const found = findingsByList(
        nodes,
        ({ diagnosis: { spaces } }) =>
          spaces.filter(({ isSynchronous }) => !isSynchronous).map(({ name }) => name),
        (spaces, names) =>
          error(
            `writes to ${spaces} are not confirmed by a majority on ${names}`,
            'run box.space.<name>:alter({is_sync = true}) on the console of the leader',
          ),
      );
      const weaker = facts.cluster.spaces.filter(({ isSync }) => !isSync).map(warnAsynchronous);
      if (found.length + weaker.length > 0 || nodes.length === 0) return [...found, ...weaker];
      const spaces = new Set(nodes.flatMap(({ diagnosis }) => diagnosis.spaces.map(({ name }) => name)));
      return spaces.size === 0 ? [] : ok([...spaces].join(', '));
    },
  },
  schema: {
    rule: 'The schema has the version of the application on the nodes.',
    run: (facts) => checkSchema(diagnosedNodes(facts)),
  },
};

const warnAsynchronous = ({ name }: { readonly name: string }): Finding =>
  warning(
    `${name} is declared asynchronous: a failover can lose its acknowledged writes`,
    `run box.space['${name}']:alter({is_sync = true}) on the console of the leader, and remove is_sync: false`,
  );

function missingDiagnostics(facts: ClusterFacts): readonly Finding[] {
  return reachableNodes(facts).flatMap(({ name, status, diagnosis }) =>
    // A new shard makes its grants when it has joined the others, and the check of the buckets says what it waits for.
    diagnosis instanceof NodeError && !(status.awaitsGrants === true && status.buckets?.preparing != null)
      ? [
          warning(
            `${name} does not return its configuration (${diagnosis.message})`,
            `install this version of the application on the nodes, and allow ${facts.login.user} to call records.diagnosis in config.yaml`,
          ),
        ]
      : [],
  );
}

/** One finding for all nodes with the same list; none for an empty list. */
function findingsByList(
  nodes: readonly DiagnosedNode[],
  listOf: (node: DiagnosedNode) => readonly string[],
  findingOf: (list: string, names: string) => Finding,
): readonly Finding[] {
  return [...groupBy(nodes, (node) => listOf(node).join(', '))]
    .filter(([list]) => list !== '')
    .map(([list, group]) => findingOf(list, namesOf(group)));
}

function checkSchema(nodes: readonly DiagnosedNode[]): readonly Finding[] {
  if (nodes.length === 0) return [];
  const problems = new Set(nodes.flatMap(({ diagnosis }) => diagnosis.schema.problems));
  if (problems.size > 0) {
    return [...problems]
      .toSorted()
      .map((problem) =>
        error(
          problem,
          'correct the rows, and the leader continues by itself; or change the declaration in config.yaml (docs/spaces.md)',
        ),
      );
  }
  const stored = Math.max(...nodes.map(({ diagnosis }) => diagnosis.schema.stored ?? 0));
  const byVersion = groupBy(nodes, ({ diagnosis }) => String(diagnosis.schema.version));
  const text = `schema version ${stored || 'none'}`;
  if (byVersion.size > 1) {
    const list = [...byVersion].map(([version, group]) => `${version} on ${namesOf(group)}`).join(', ');
    return [warning(`${text}, application ${list}`, 'finish the upgrade, one node at a time')];
  }
  const [version] = byVersion.keys();
  if (Number(version) === stored) return [ok(`version ${stored}`)];
  return Number(version) > stored
    ? [
        error(
          `${text}, application ${version}`,
          'wait a second for the migration; if it fails, read the log of the leader',
        ),
      ]
    : [warning(`${text}, application ${version}`, 'install the newer application on the nodes again')];
}

/** Every function that a gateway calls on a node. */
export const calledFunctions: readonly string[] = [
  'replicaset.status',
  'records.get',
  'records.pages',
  'records.count',
  'records.write',
  'records.diagnosis',
  'replicaset.transfer_leadership',
];

/** What gateways of version 0.2 call, on the space `employees` only. A config.yaml of that time grants them. */
const formerFunctions: readonly string[] = [
  'employees.get',
  'employees.page',
  'employees.count',
  'employees.write',
  'employees.diagnosis',
];

/** Privileges that every Tarantool user has. */
const builtInPrivileges = (user: string): readonly Right[] => [
  { object: 'universe', name: '', privileges: 'session,usage' },
  { object: 'user', name: user, privileges: 'alter' },
];

function missingPrivileges({ rights, publicRights }: NodeDiagnosis): readonly string[] {
  return calledFunctions.filter(
    (called) =>
      ![...rights, ...publicRights].some(
        ({ object, name, privileges }) =>
          privileges.split(',').includes('execute') &&
          (object === 'universe' || (object === 'function' && (name === called || name === ''))),
      ),
  );
}

/** Privileges that no gateway needs. */
export function excessPrivileges({
  user,
  rights,
}: Pick<NodeDiagnosis, 'user' | 'rights'>): readonly string[] {
  const needed = [
    ...builtInPrivileges(user),
    ...[...calledFunctions, ...formerFunctions].map((name) => ({
      object: 'function',
      name,
      privileges: 'execute',
    })),
  ];
  return rights.flatMap(({ object, name, privileges }) => {
    const allowed = needed
      .find((right) => right.object === object && right.name === name)
      ?.privileges.split(',');
    const excess = privileges.split(',').filter((privilege) => allowed?.includes(privilege) !== true);
    return excess.length === 0 ? [] : [[excess.join(' and '), 'on', object, name].join(' ').trimEnd()];
  });
}

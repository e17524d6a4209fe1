import type { ClusterDefinition } from '../../config/cluster-config.js';
import { joinItemNames } from '../../config/instances.js';
import type { DefaultedOption } from '../../config/options/default-options.js';
import type { CustomOperation } from '../../extensions/declaration.js';
import type { Route } from '../../extensions/routes/route.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { type CheckVerdict, warning } from './findings.js';

/* Lists the keys that config.yaml lacks, and whose default differs from that of the previous version. That version knows each line. */

export interface WritingCode {
  readonly operations: readonly CustomOperation[];
  readonly routes: readonly Route[];
  readonly tasks: readonly TaskKind[];
}

interface ProjectFacts extends WritingCode {
  readonly cluster: Pick<ClusterDefinition, 'isolation' | 'readOwnWrites' | 'defaultedOptions'>;
}

export const listChangedCodeDefaults = (facts: ProjectFacts): readonly CheckVerdict[] => [
  ...warnOfIsolation(facts),
  ...warnOfOwnWrites(facts),
  ...warnOfStaleReads(facts),
];

export const listChangedDefaults = (facts: ProjectFacts): readonly CheckVerdict[] => [
  ...listChangedCodeDefaults(facts),
  ...warnOfOptions(facts.cluster.defaultedOptions),
];

function warnOfIsolation({ cluster, operations, routes, tasks }: ProjectFacts): readonly CheckVerdict[] {
  const mutations = operations.filter(({ root }) => root === 'Mutation');
  const writingRoutes = routes.filter(({ methods }) => methods.some((method) => !isReadingMethod(method)));
  const code = [...mutations, ...writingRoutes, ...tasks].filter(
    ({ isolation }) => isolation === 'serializable',
  );
  if (cluster.isolation !== undefined || code.length === 0) return [];
  return [
    warning(
      `${joinItemNames(code)} will be serializable by default: such code can run again, and examine 10,000 rows at most`,
      'add `isolation: serializable` to roles_cfg["roles.records"]; `isolation: none` keeps the present behavior',
    ),
  ];
}

const isReadingMethod = (method: string): boolean => method === 'GET' || method === 'HEAD';

function warnOfOwnWrites({ cluster, routes, tasks }: ProjectFacts): readonly CheckVerdict[] {
  const code = [...routes, ...tasks].filter(
    ({ readOwnWrites, writes }) => readOwnWrites && writes.length > 0,
  );
  if (cluster.readOwnWrites !== undefined || code.length === 0) return [];
  return [
    warning(
      `reads in ${joinItemNames(code)} will see earlier writes by default, and fail if they depend on a write to an existing space`,
      'add `read_own_writes: true` to roles_cfg["roles.records"]; `read_own_writes: false` keeps the present behavior',
    ),
  ];
}

function warnOfStaleReads({ operations }: ProjectFacts): readonly CheckVerdict[] {
  const mutations = operations.filter(({ refusesStaleReads }) => refusesStaleReads);
  if (mutations.length === 0) return [];
  return [
    warning(
      `a read in ${joinItemNames(mutations)} will fail if it would miss an earlier write of the same function`,
      'nothing needs to change unless the gateways log "after a write": then read first. `read_own_writes: false` keeps the present behavior',
    ),
  ];
}

/** What an operator must weigh. The defaults of the other options only make the nodes safer, or give them more room. */
const optionAdvice: Readonly<Record<string, { readonly effect: string; readonly fix: string }>> = {
  'wal.mode': {
    effect: 'each commit will wait for the disks',
    fix: 'nothing needs to change; `wal: { mode: write }` keeps the present speed, and its risk in a power failure',
  },
  'replication.timeout': {
    effect: 'a restarted node will miss the slower heartbeats of the other nodes, which causes elections',
    fix: 'add `timeout: 1` to `replication` before a rolling restart. A release can lower it afterward',
  },
};

function warnOfOptions(options: readonly DefaultedOption[]): readonly CheckVerdict[] {
  const weighty = options.flatMap((option) => {
    const advice = optionAdvice[option.name];
    return advice ? warning(`${describeOption(option)}: ${advice.effect}`, advice.fix) : [];
  });
  const others = options.filter(({ name }) => optionAdvice[name] === undefined);
  if (others.length === 0) return weighty;
  const fix = 'nothing needs to change; a value in config.yaml still wins, unless it is unsafe';
  return [...weighty, warning(others.map(describeOption).join(', '), fix)];
}

const describeOption = ({ name, value }: DefaultedOption): string => `${name} will be ${String(value)}`;

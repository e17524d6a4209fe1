import type { ClusterDefinition } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { OperatorError } from '../base/errors.js';
import { buildGatewaySchema } from '../graphql/build-schema.js';
import { checkPlugins } from '../graphql/plugins.js';
import { loadProject } from '../extensions/load.js';
import { warnOfStaleTypes } from '../extensions/space-types.js';
import { declaredOf } from '../records/model/space.js';
import { findBreaks } from '../admin/release/breaks.js';
import type { NodeSteps } from '../admin/node-steps.js';
import { renderLayouts, renderPlan } from '../admin/release/plan-text.js';
import { makePlan, type Plan } from '../admin/release/plan.js';
import { Release } from '../admin/release/release.js';
import { nodesOf } from '../shards/observed-shards.js';
import type { Finding } from '../admin/checks/findings.js';
import { checkOptions } from '../admin/checks/option-checks.js';
import { withoutRulesAndOptions } from '../admin/checks/remaining-warnings.js';
import type { Arguments } from './command.js';
import { timeoutMsOf } from './nodes/timeout.js';
import { asOperator, type Operator } from './admin-connection.js';
import { readOrReport } from './run-command.js';

interface Planned extends Operator {
  readonly plan: Plan;
}

/** `employee-gateway plan`. Resolves to the exit code. */
export const plan = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withPlan(signal, args, async ({ plan: made, terminal }) => {
    const isFit = made.obstacles.length === 0;
    terminal.say(
      isFit
        ? terminal.paint('green', 'Ready for employee-gateway release')
        : terminal.paint('red', 'This file cannot be released'),
    );
    return isFit ? 0 : 1;
  });

/** `employee-gateway release`. Resolves to the exit code. */
export const release = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withPlan(signal, args, async ({ plan: made, nodes, configuration, terminal }) => {
    if (made.obstacles.length > 0)
      throw new OperatorError('Nothing was released', ['first remove what is in the way']);
    const { hash } = configuration.cluster.declaration;
    const timeoutMs = timeoutMsOf(args, 'release');
    const timeouts = { absenceMs: timeoutMs, agreementMs: timeoutMs, replicationMs: timeoutMs };
    const run = new Release({ nodes, hash, plan: made, timeouts });
    await terminal.during('Preparing the nodes', run.begin());
    await terminal.during('Switching the gateways', run.switchGateways());
    const { waiting, problems, gateways } = await terminal.during('Completing', run.finish());
    const left = [
      ...nodesOf(nodes.shards).flatMap(({ name }) =>
        run.outdated.includes(name) || (waiting.length > 0 && !nodes.isReachable(name))
          ? `${name} is unreachable: start it with this file, or release again`
          : [],
      ),
      ...gateways.map(
        (other) =>
          `Gateways still have the declaration ${other}: see their logs, or put the files on their hosts`,
      ),
      ...waiting.map((step) => `Not done yet: ${step}`),
    ];
    for (const line of [...problems, ...left]) terminal.say(terminal.paint('yellow', line));
    terminal.say(
      left.length === 0
        ? terminal.paint('green', `Released ${hash}`)
        : `Released ${hash} in part. The rest follows by itself when all have the file`,
    );
    return left.length === 0 ? 0 : 1;
  });

/** Also finds the mistakes in operations and plugins, with which no gateway would switch. */
async function readProject(configuration: Configuration) {
  const { cluster, settings } = configuration;
  const warnings = [...configuration.warnings];
  const { operations, plugins } = await loadProject(cluster, { warn: (text) => warnings.push(text) });
  checkPlugins(plugins, settings);
  buildGatewaySchema(cluster.spaces, undefined, operations);
  warnings.push(...(await warnOfStaleTypes(cluster)));
  return { warnings, hasOperations: operations.length > 0 };
}

/** Adds what the leaders cannot tell. `warnings` are those from reading the project. */
function withOwnFindings(
  ofNodes: Plan,
  { nodes, cluster, warnings }: { nodes: NodeSteps; cluster: ClusterDefinition; warnings: readonly string[] },
): Plan {
  const all = nodesOf(nodes.shards);
  const absent = all.flatMap(({ name }) =>
    nodes.isReachable(name) ? [] : `${name} is unreachable: the later steps will wait for it`,
  );
  const mistakes = declaredOf(cluster.spaces).flatMap(({ ruleMistakes }) => ruleMistakes);
  const options = checkOptions(
    cluster,
    all.flatMap(({ status }) => status?.version ?? []),
  );
  const ofOptions = (wanted: Finding['level']) =>
    options.flatMap(({ level, text, fix }) => (level === wanted ? `${text}; ${fix}` : []));
  return {
    ...ofNodes,
    obstacles: [...ofNodes.obstacles, ...mistakes, ...ofOptions('error')],
    warnings: [
      ...ofNodes.warnings,
      ...absent,
      ...ofOptions('warning'),
      ...withoutRulesAndOptions(warnings, cluster),
    ],
  };
}

/** Prints the plan, and continues with it. */
const withPlan = (
  signal: AbortSignal,
  args: Arguments,
  next: (planned: Planned) => Promise<number>,
): Promise<number> =>
  asOperator(signal, args, async (operator) => {
    const { configuration, terminal } = operator;
    const nodes = operator.nodes.withTimeout(timeoutMsOf(args, 'release'));
    const project = await readOrReport(() => readProject(configuration));
    if (project === null) return 2;
    const [{ warnings, hasOperations }, { cluster }] = [project, configuration];
    const ofNodes = await makePlan(nodes, cluster);
    if (args.options.includes('--positions')) {
      terminal.say(renderLayouts(ofNodes));
      return 0;
    }
    if (hasOperations && ofNodes.steps.some(({ text }) => text.startsWith('rename ')))
      warnings.push(
        'Own operations can use the former names only while renamed_from stands: types marks them as deprecated',
      );
    const made = withOwnFindings(ofNodes, { nodes, cluster, warnings });
    const breaks = findBreaks(made.currentSpaces, cluster.spaces);
    terminal.say(renderPlan(made, { breaks, paint: terminal.paint }));
    return next({ ...operator, nodes, plan: made });
  });

import { setTimeout as delay } from 'node:timers/promises';
import { extendForSpaces } from '../admin/waits.js';
import { runInSlices } from '../base/slices.js';
import type { CheckVerdict } from '../admin/checks/findings.js';
import { checkOptions } from '../admin/checks/option-checks.js';
import { omitRuleAndOptionWarnings } from '../admin/checks/remaining-warnings.js';
import type { NodeSteps } from '../admin/node-steps.js';
import { findSchemaBreaks } from '../admin/release/breaks.js';
import { describeCodeVersions, listGatewayCode } from '../admin/release/gateway-code.js';
import { reportPlanProgress } from '../admin/release/leader-progress.js';
import { renderLayouts, renderPlan } from '../admin/release/plan-text.js';
import { locatePlanMessages, planRelease, type ReleasePlan } from '../admin/release/plan.js';
import { reloadNodes } from '../admin/nodes/reload.js';
import { Release } from '../admin/release/release.js';
import { listUnconfirmed } from '../admin/release/retyped-fields.js';
import { findRulesWithoutIssuer, issuerRuleAdvice } from '../auth/issuer-rules.js';
import { OperatorError } from '../base/errors.js';
import { showReportedProgress, type Terminal } from '../base/terminal.js';
import { closedToVisitorsWarning } from '../config/access-mode.js';
import type { ClusterDefinition } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { assertSafeOptions } from '../config/options/unsafe-options.js';
import { warnOfDoubledFields } from '../extensions/database/plain-rows.js';
import { loadProject, noCodeDigest } from '../extensions/load.js';
import { findStaleTypesWarnings } from '../extensions/space-types.js';
import { assembleGatewaySchema } from '../graphql/build-schema.js';
import { checkPlugins } from '../graphql/plugins.js';
import { summarizeRuleMistakes } from '../records/model/rule-mistakes.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { listAllNodes } from '../shards/observed-shards.js';
import { previousRelease, protocolVersion } from '../tarantool/protocol-version.js';
import { warnOfReturningKinds } from '../tasks/admin/followers.js';
import { type OperatorSession, runAsOperator } from './cluster-command.js';
import type { CommandArguments } from './command-arguments.js';
import { exitCodes } from './exit-codes.js';
import { parseTimeoutMs } from './nodes/timeout.js';
import { readOrReport, type Shutdown } from './run-command.js';
import { readMessageLocator } from './problem-locations.js';

/* The plan of a release lists the steps, the warnings, and the obstacles that prevent the release. */

/** The result of loading the project's custom operations and plugins. */
interface ProjectReport {
  readonly tasks: readonly TaskKind[];
  readonly warnings: readonly string[];
  /** What the gateways would refuse, if they have the settings of this command. */
  readonly obstacles: readonly string[];
  readonly hasOperations: boolean;
  readonly codeDigest: string;
}

/** Without large spaces, a plan takes less than this time, also on a busy host. */
const silentPlanningMs = 5_000;

type ReleaseOutcome = Awaited<ReturnType<Release['finish']>>;

/** `employee-gateway plan`: prints the plan, and changes nothing. */
export function runPlanCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runWithPrintedPlan(args, signal, async (plan, { terminal }) => {
    if (plan.obstacles.length > 0) {
      terminal.say(terminal.paint('red', 'This file cannot be released'));
      return exitCodes.failure;
    }
    terminal.say(terminal.paint('green', 'Ready for employee-gateway release'));
    return exitCodes.success;
  });
}

/** `employee-gateway release`: prints the plan, and carries it out. */
export function runReleaseCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runWithPrintedPlan(args, signal, async (plan, { nodes, connection, terminal }, { codeDigest }) => {
    if (plan.obstacles.length > 0)
      throw new OperatorError('Nothing was released', ['first remove what is in the way']);

    const { hash } = plan.declaration;
    const { spaces } = connection.configuration.cluster;
    const timeoutMs = parseTimeoutMs(args, 'release');
    const workTimeoutMs = args.has('--timeout') ? timeoutMs : extendForSpaces(timeoutMs, spaces);
    // `--timeout` applies to each kind of wait: for a file to be read, and for replication.
    const timeouts = {
      agreementMs: workTimeoutMs,
      replicationMs: workTimeoutMs,
      isTotal: args.has('--timeout'),
    };
    // The same file can raise memtx.memory for a rebuild.
    const beforeStoring = () => reloadNodes(nodes, workTimeoutMs);
    const release = new Release({ nodes, plan, timeouts, codeDigest, beforeStoring });
    await showReportedProgress(terminal, 'Preparing the nodes', (onProgress) => release.begin(onProgress));
    await showReportedProgress(terminal, 'Switching the gateways', (onProgress) =>
      release.switchGateways(onProgress),
    );
    const outcome = await showReportedProgress(terminal, 'Completing', (onProgress) =>
      release.finish(onProgress),
    );

    const remainingWork = describeRemainingWork(outcome);
    const codeDifferences = describeCodeDifferences(outcome, codeDigest);
    const locate = await readMessageLocator(connection.configuration.cluster);
    for (const line of [
      ...outcome.problems.map(locate),
      ...describeUnseenGateways(outcome),
      ...remainingWork,
      ...codeDifferences,
    ])
      terminal.say(terminal.paint('yellow', line));
    if (remainingWork.length > 0) {
      terminal.say(
        `Released ${hash} in part. The remaining steps run automatically when all gateways have the file`,
      );
      return exitCodes.failure;
    }
    if (codeDifferences.length > 0) {
      terminal.say(`Released ${hash} in part. It is complete when all gateways run the same custom code`);
      return exitCodes.failure;
    }
    const reservation = describeReservation(plan, outcome);
    if (reservation === null) terminal.say(terminal.paint('green', `Released ${hash}`));
    else terminal.say(terminal.paint('yellow', `Released ${hash}, but ${reservation}`));
    return exitCodes.success;
  });
}

/** Says what of a complete release is not as config.yaml declares it. Null if everything is. */
function describeReservation(
  { warnings }: ReleasePlan,
  { problems, silentGateways }: ReleaseOutcome,
): string | null {
  if (problems.length > 0)
    return 'the spaces do not match the file: employee-gateway check fails until the problems above are solved';
  // Only a plan tests the stored rows against checks, limits and patterns. A warning has no kind, so it is recognized by its words.
  const hasViolations = warnings.some((warning) => warning.includes(' is violated by '));
  if (hasViolations) return 'stored rows violate a constraint: see the warnings of the plan';
  return silentGateways.length > 0 ? 'a gateway has missed it' : null;
}

/** A release does not wait for a gateway that has stopped calling the nodes. */
function describeUnseenGateways({ silentGateways }: ReleaseOutcome): readonly string[] {
  return silentGateways.map(({ host, hash, isRefused }) => {
    const state = isRefused ? 'The nodes refuse it' : 'It serves the former schema, with the same rules,';
    return `A gateway on ${host} does not respond, and has the declaration ${hash}. ${state} until it loads the new files`;
  });
}

/** Returns a line for each older declaration and step that keeps the release from being complete. */
function describeRemainingWork(outcome: ReleaseOutcome): readonly string[] {
  const { waiting: waitingSteps, gateways: hashesOfGateways } = outcome;
  const lines: string[] = [];
  for (const hash of hashesOfGateways)
    lines.push(
      `Gateways still have the declaration ${hash}: see their logs, or put the files on their hosts`,
    );
  if (waitingSteps.length > 0 && outcome.commands.length > 0)
    lines.push(
      'A command such as export or import still runs with the former file: let it finish, or stop it',
    );
  for (const step of waitingSteps) lines.push(`Not done yet: ${step}`);
  return lines;
}

/** Returns a line for the gateways that have not loaded their files, and one for those that run other custom code. */
function describeCodeDifferences(
  { unreloadedHosts, otherCode, gateways }: ReleaseOutcome,
  codeDigest: string,
): readonly string[] {
  const lines: string[] = [];
  // The gateways with another declaration have a line of their own.
  if (unreloadedHosts.length > 0 && gateways.length === 0)
    lines.push(
      `Gateways on ${unreloadedHosts.join(', ')} have not loaded their files: see their logs, and release again`,
    );
  if (otherCode.length > 0) {
    const versions = describeCodeVersions(otherCode).join('; ');
    lines.push(
      `The custom code of this project is ${codeDigest}, but gateways run ${versions}. Put the same operations and plugins on their hosts, or see their logs; then release again`,
    );
  }
  return lines;
}

/** Connects, prints the plan, and runs `command`. With `--positions`, it only prints the positions of the fields. */
function runWithPrintedPlan(
  args: CommandArguments,
  signal: AbortSignal,
  command: (plan: ReleasePlan, session: OperatorSession, project: ProjectReport) => Promise<number>,
): Promise<number> {
  return runAsOperator(args, { signal }, async (session) => {
    const { connection, terminal } = session;
    const { cluster } = connection.configuration;
    assertSafeOptions(cluster);
    assertUpgradedNodes(session.nodes);
    const nodes = session.nodes.withTimeout(parseTimeoutMs(args, 'release'));
    const project = await readOrReport(() => inspectProject(connection.configuration));
    if (project === null) return exitCodes.invalidUsage;

    const planning = planRelease(nodes, cluster, { testsAllConstraints: args.has('--all-constraints') });
    const planOfLeaders = await showProgressIfSlow(planning, { terminal, nodes });
    if (args.has('--positions')) {
      terminal.say(renderLayouts(planOfLeaders));
      return exitCodes.success;
    }

    const warnings = [
      ...planOfLeaders.warnings,
      ...(await warnOfReturningKinds(connection.shards, project.tasks)),
    ];
    const retypedFields = hasCustomCode(project, nodes) ? planOfLeaders.retypedFields : [];
    const obstacles = [
      ...planOfLeaders.obstacles,
      ...listUnconfirmed(retypedFields, args.getValues('--confirm-type')),
    ];
    const completePlan = addLocalFindings(
      { ...planOfLeaders, warnings, obstacles },
      { nodes, cluster, project },
    );
    const plan = locatePlanMessages(completePlan, await readMessageLocator(cluster));
    const breaks = await runInSlices(findSchemaBreaks(plan.currentSpaces, cluster.spaces));
    terminal.say(`Plan for ${cluster.path}\n`);
    terminal.say(renderPlan(plan, { breaks, spaces: cluster.spaces, paint: terminal.paint }));
    return command(plan, { ...session, nodes }, project);
  });
}

/** @throws OperatorError if a node runs the previous release, which takes the spaces from its own file */
function assertUpgradedNodes({ shards }: NodeSteps): void {
  const older = listAllNodes(shards).filter(
    ({ status }) => status !== null && status.protocol < protocolVersion,
  );
  if (older.length === 0) return;
  throw new OperatorError(`Version ${previousRelease} runs on ${older.map(({ name }) => name).join(', ')}`, [
    'use the command of that version, or first complete the upgrade: docs/upgrading.md',
  ]);
}

/** A command can have only config.yaml, as on the host of a node. Then only the gateways know whether there is custom code. */
function hasCustomCode({ hasOperations, codeDigest }: ProjectReport, nodes: NodeSteps): boolean {
  if (codeDigest !== noCodeDigest) return hasOperations;
  const statuses = listAllNodes(nodes.shards).flatMap(({ status }) => status ?? []);
  return listGatewayCode(statuses).some(({ code }) => code !== noCodeDigest);
}

/** The leaders can need minutes to compare millions of rows with the file. */
async function showProgressIfSlow(
  planning: Promise<ReleasePlan>,
  { terminal, nodes }: { readonly terminal: Terminal; readonly nodes: NodeSteps },
): Promise<ReleasePlan> {
  const quickPlan = await Promise.race([planning, delay(silentPlanningMs, null, { ref: false })]);
  if (quickPlan !== null) return quickPlan;
  return showReportedProgress(terminal, 'Checking the stored rows', (onProgress) =>
    reportPlanProgress(planning, { nodes, onProgress }),
  );
}

/** Loads the project as a gateway would. Rejects with OperatorError for a mistake that would keep the gateways from switching. */
async function inspectProject(configuration: Configuration): Promise<ProjectReport> {
  const { cluster, settings } = configuration;
  const warnings = [...configuration.warnings];
  const { operations, routes, tasks, plugins, codeDigest } = await loadProject(cluster, {
    warn: (text) => warnings.push(text),
  });
  checkPlugins(plugins, settings);
  // The schema is built only to raise its errors. The polls of the nodes go on meanwhile.
  await runInSlices(assembleGatewaySchema({ spaces: cluster.spaces, operations, tasks }));

  // This command can run without the settings of the gateways, so it warns even if its own settings are local.
  const mayBeClosed = cluster.access?.visitors != null && settings.anonymousPermissions === null;
  if (mayBeClosed) warnings.push(closedToVisitorsWarning);

  warnings.push(...(await findStaleTypesWarnings(cluster)));
  const hasOperations = operations.length > 0 || routes.length > 0 || tasks.length > 0;
  if (hasOperations) warnings.push(...warnOfDoubledFields(cluster.spaces));
  const obstacles = findRulesWithoutIssuer(cluster.spaces, settings).map(
    (text) => `${text}; ${issuerRuleAdvice}`,
  );
  return { warnings, obstacles, tasks, hasOperations, codeDigest };
}

/** Returns the plan with the obstacles and warnings that only this command can find, not the leaders. */
function addLocalFindings(
  plan: ReleasePlan,
  { nodes, cluster, project }: { nodes: NodeSteps; cluster: ClusterDefinition; project: ProjectReport },
): ReleasePlan {
  const allNodes = listAllNodes(nodes.shards);
  const unreachableNodes = allNodes.filter(({ name }) => !nodes.isReachable(name));
  const ruleMistakes = summarizeRuleMistakes(cluster.spaces).map(({ text }) => text);
  const tarantoolVersions = allNodes.flatMap(({ status }) => status?.version ?? []);
  const optionFindings = checkOptions(cluster, tarantoolVersions);
  const projectWarnings = [...project.warnings, ...warnOfRenames(plan, project)];

  return {
    ...plan,
    obstacles: [
      ...plan.obstacles,
      ...ruleMistakes,
      ...project.obstacles,
      ...describeFindings(optionFindings, 'error'),
    ],
    warnings: [
      ...plan.warnings,
      ...unreachableNodes.map(
        ({ name }) =>
          `${name} is unreachable: it gets the declaration when it is back, but reads its file only at a restart`,
      ),
      ...describeFindings(optionFindings, 'warning'),
      // Mistakes in rules and options are already listed above.
      ...omitRuleAndOptionWarnings(projectWarnings, cluster),
    ],
  };
}

function warnOfRenames({ steps }: ReleasePlan, { hasOperations }: ProjectReport): readonly string[] {
  // A step has no kind, so a rename is recognized by the description that the leader has written.
  const hasRenames = steps.some(({ text }) => text.startsWith('rename '));
  if (!hasOperations || !hasRenames) return [];
  return [
    'Custom operations can use the former names only while config.yaml has renamed_from; employee-gateway types marks these names as deprecated',
  ];
}

function describeFindings(
  findings: readonly CheckVerdict[],
  level: CheckVerdict['level'],
): readonly string[] {
  return findings.filter((finding) => finding.level === level).map(({ text, fix }) => `${text}; ${fix}`);
}

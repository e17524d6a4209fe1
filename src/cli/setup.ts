import { isDeepStrictEqual } from 'node:util';
import { planSetup, type SetupChoices, type SetupPlan } from '../admin/setup/setup-plan.js';
import { type Platform, platforms } from '../admin/setup/state.js';
import { type SetupResult, writeSetup } from '../admin/setup/write-setup.js';
import { ConfigError, OperatorError } from '../base/errors.js';
import type { CommandArguments } from './command-arguments.js';
import { exitCodes } from './exit-codes.js';
import { readOrReport } from './run-command.js';

/** `employee-gateway setup`: writes the files for production into deploy/ of the project. Rejects with OperatorError. */
export async function runSetupCommand(args: CommandArguments): Promise<number> {
  const plan = await readOrReport(() => planSetup(process.cwd(), parseChoices(args)));
  if (plan === null) return exitCodes.invalidUsage;

  if (process.env['CLUSTER_CONFIG'])
    process.stderr.write('CLUSTER_CONFIG is ignored: setup always reads the config.yaml of the project\n');

  const result = await writeSetup(plan);
  const isQuiet = args.has('--quiet');
  printLines(describeFiles(result, { listsKeptFiles: !isQuiet }));
  if (!isQuiet && plan.deployment.notes.length > 0) printLines(['', ...plan.deployment.notes]);
  for (const warning of plan.warnings) process.stderr.write(`${warning}\n`);
  if (result.problems.length > 0) throw new OperatorError('deploy/ is not up to date', result.problems);

  if (!isQuiet) printLines(['', ...describeNextSteps(plan)]);
  return exitCodes.success;
}

/** @throws ConfigError */
function parseChoices(args: CommandArguments): SetupChoices {
  return {
    platform: parsePlatform(args.getValue('--platform')),
    hosts: {
      nodes: args.operands,
      gateways: args.getValues('--gateway'),
      proxies: args.getValues('--proxy'),
      archive: args.getValue('--archive'),
      certificate: args.getValue('--certificate'),
    },
    exposure: { paths: args.getValues('--expose'), staff: args.getValues('--staff') },
    allowsNewPasswords: args.has('--new-passwords'),
  };
}

function parsePlatform(text: string | undefined): Platform | undefined {
  const platform = platforms.find((name) => name === text);
  if (platform !== undefined || text === undefined) return platform;
  throw new ConfigError(`Invalid --platform ${JSON.stringify(text)}`, [`use one of ${platforms.join(', ')}`]);
}

function describeFiles(
  { outcomes }: SetupResult,
  { listsKeptFiles }: { listsKeptFiles: boolean },
): readonly string[] {
  return [...outcomes].flatMap(([path, outcome]) => {
    if (outcome === 'written') return [`Wrote ${path}`];
    if (outcome === 'unchanged' || !listsKeptFiles) return [];
    return [`Kept  ${path}, which has your edits`];
  });
}

function describeNextSteps({
  lacksAuthentication,
  gatewaySettings,
  deployment,
  exposures,
  previous,
  platform,
}: SetupPlan): readonly string[] {
  if (lacksAuthentication)
    return [`Next: set up authentication in ${gatewaySettings.path}`, `Then: ${deployment.nextStep}`];
  const isFirstRun = previous?.platform !== platform;
  const hasOtherHosts = platform === 'systemd' && !isDeepStrictEqual(deployment.hosts, previous?.hosts);
  const hasOtherPaths = !isDeepStrictEqual(exposures, previous?.exposures);
  if (hasOtherPaths && !isFirstRun && platform === 'compose')
    return ['Next: restart the service balancer, if it runs'];
  return [
    isFirstRun || hasOtherHosts || hasOtherPaths ? `Next: ${deployment.nextStep}` : 'deploy/ is up to date',
  ];
}

function printLines(lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}

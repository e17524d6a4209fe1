import { DevelopmentTokens } from '../auth/development-tokens.js';
import { InvalidViewerError, type DevelopmentViewer } from '../auth/viewer.js';
import { systemClock } from '../base/clock.js';
import { OperatorError } from '../base/errors.js';
import { servesOnlyThisMachine } from '../config/access-mode.js';
import { readConfiguration } from '../config/configuration.js';
import { loadDotEnv } from '../config/dot-env.js';
import type { CommandArguments } from './command-arguments.js';
import { printWarnings } from './command-configuration.js';
import { exitCodes } from './exit-codes.js';
import { readOrReport } from './run-command.js';

/** `employee-gateway token`: prints a development token, which only the command `start` accepts. */
export async function runTokenCommand(args: CommandArguments): Promise<number> {
  const token = await readOrReport(() => signToken(parseViewer(args)));
  if (token === null) return exitCodes.invalidUsage;

  process.stdout.write(`${token}\n`);
  return exitCodes.success;
}

/** Signs with the settings that `start` would have, including those of `.env`. Rejects with OperatorError. */
async function signToken(viewer: DevelopmentViewer): Promise<string> {
  await loadDotEnv(process.env);
  const configuration = await readConfiguration(process.env);
  printWarnings(configuration);

  const { settings, cluster } = configuration;
  if (!servesOnlyThisMachine(settings)) {
    throw new OperatorError('With these settings, start accepts no development token', [
      'it must serve this machine alone: set HOST to 127.0.0.1, and unset TRUSTED_PROXIES',
    ]);
  }

  const tokens = new DevelopmentTokens({ settings, project: () => cluster, clock: systemClock });
  return tokens.sign(viewer);
}

/**
 * Returns the identity that the token stands for.
 * @throws InvalidViewerError
 */
function parseViewer(args: CommandArguments): DevelopmentViewer {
  if (args.has('--unrestricted')) {
    const hasOtherOptions = args.options.some(({ name }) => name !== '--unrestricted');
    if (hasOtherOptions) throw new InvalidViewerError('--unrestricted takes no other option');
    return { kind: 'unrestricted' };
  }

  const sub = args.getValue('--sub');
  if (sub === undefined) throw new InvalidViewerError('name its user, such as with --sub ann');
  return {
    kind: 'user',
    sub,
    roles: args.getValues('--role').flatMap(splitAtCommas),
    permissions: args.getValues('--permission').flatMap(splitAtCommas),
    claims: args.getValues('--claim'),
  };
}

function splitAtCommas(list: string): readonly string[] {
  return list.split(',').map((item) => item.trim());
}

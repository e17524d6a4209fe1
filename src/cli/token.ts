import { DevelopmentTokens } from '../auth/development-tokens.js';
import { InvalidViewerError, type Viewer } from '../auth/viewer.js';
import { systemClock } from '../base/clock.js';
import { servesOnlyThisMachine } from '../config/access-mode.js';
import { readConfiguration } from '../config/configuration.js';
import { loadDotEnv } from '../config/dot-env.js';
import { OperatorError } from '../base/errors.js';
import { printWarnings } from './command-configuration.js';
import { readOrReport } from './run-command.js';
import type { Arguments } from './command.js';

/** `employee-gateway token`: prints a development token. It has the settings of `start`. Resolves to the exit code. */
export async function token(args: Arguments): Promise<number> {
  const signed = await readOrReport(async () => {
    const viewer = parseViewer(args);
    await loadDotEnv(process.env);
    const configuration = await readConfiguration(process.env);
    printWarnings(configuration);
    const { settings, cluster } = configuration;
    if (!servesOnlyThisMachine(settings)) {
      throw new OperatorError('With these settings, start accepts no development token', [
        'it must serve this machine alone: set HOST to 127.0.0.1, and unset TRUSTED_PROXIES',
      ]);
    }
    return new DevelopmentTokens({ settings, spaces: () => cluster.spaces, clock: systemClock }).sign(viewer);
  });
  if (signed === null) return 2;
  process.stdout.write(`${signed}\n`);
  return 0;
}

function parseViewer({ options, values }: Arguments): Viewer {
  const valuesOf = (wanted: string) => values.flatMap(([option, value]) => (option === wanted ? value : []));
  const listOf = (option: string) => valuesOf(option).flatMap((text) => text.trim().split(/\s*,\s*/));
  if (options.includes('--unrestricted')) {
    if (values.length > 0) throw new InvalidViewerError('--unrestricted takes no other option');
    return { kind: 'unrestricted' };
  }
  const sub = valuesOf('--sub').at(-1);
  if (sub === undefined) throw new InvalidViewerError('name its user, such as with --sub ann');
  const [roles, permissions] = [listOf('--role'), listOf('--permission')];
  return { kind: 'user', sub, roles, permissions, claims: valuesOf('--claim') };
}

import type { Terminal } from '../base/terminal.js';
import type { Configuration } from '../config/configuration.js';
import { isVariableSet } from '../config/environment.js';
import { tryLock } from './locks.js';
import { isPortFree } from './ports.js';

/** More than the number of projects that one machine runs at once. */
const maxFurtherPorts = 100;

/**
 * Locks the port of the gateway. If PORT is unset, and another `start` has the default port, resolves to a configuration with the next
 * free port. The gateway does not give way to other programs: preflight.ts reports them.
 */
export async function assignGatewayPort(
  configuration: Configuration,
  { terminal, releases }: { terminal: Pick<Terminal, 'say'>; releases: AsyncDisposableStack },
): Promise<Configuration> {
  const { cluster, settings } = configuration;
  const tryLockPort = (port: number) => tryLock(`gateway ${settings.host} ${port}`, { cluster, releases });

  const hasWantedPort = await tryLockPort(settings.port);
  if (hasWantedPort || isVariableSet(process.env, 'PORT')) return configuration;

  for (let port = settings.port + 1; port <= settings.port + maxFurtherPorts; port += 1) {
    if (!(await tryLockPort(port))) continue;
    if (!(await isPortFree({ host: settings.host, port }))) continue;

    terminal.say(
      `Another start has port ${settings.port}: using ${port}. For a fixed port, set PORT in .env`,
    );
    return { ...configuration, settings: { ...settings, port } };
  }
  return configuration;
}

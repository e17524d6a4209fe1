import { installDebianPackage } from '../../../src/node-setup/debian-package.js';
import { openTerminal } from '../../../src/base/terminal.js';
import { hasHAProxy } from '../hosts/haproxy.js';

/** Once per run, before any test that needs it: HAProxy, installed as `npm start` installs Tarantool. */
export async function setup(): Promise<void> {
  if (await hasHAProxy()) return;
  const terminal = openTerminal(process.stderr, process.env);
  const stopping = new AbortController().signal;
  await installDebianPackage({ name: 'haproxy', title: 'HAProxy' }, { terminal, stopping });
}

import { installDebianPackage } from '../../../src/node-setup/debian-package.js';
import { openTerminal } from '../../../src/base/terminal.js';
import { findChromium } from '../browser/find-browser.js';

/** Once per run, before any test that needs it: installs Chromium as `npm start` installs Tarantool, if this user can. */
export async function setup(): Promise<void> {
  if ((await findChromium()) !== null) return;
  const terminal = openTerminal(process.stderr, process.env);
  const stopping = new AbortController().signal;
  await installDebianPackage({ name: 'chromium-headless-shell', title: 'Chromium' }, { terminal, stopping });
}

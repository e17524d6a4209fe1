import { installDebianPackage } from '../../../src/node-setup/debian-package.js';
import { openTerminal } from '../../../src/base/terminal.js';
import { findChromium } from '../browser/chromium.js';

/** Once per run, before any test that needs it: a browser, got as `npm start` gets Tarantool. */
export async function setup(): Promise<void> {
  process.env['CHROMIUM'] = (await findChromium()) ?? (await installChromium());
}

async function installChromium(): Promise<string> {
  const terminal = openTerminal(process.stderr, process.env);
  const stopping = new AbortController().signal;
  await installDebianPackage({ name: 'chromium', title: 'browser' }, { terminal, stopping });
  const path = await findChromium();
  if (path !== null) return path;
  throw new Error(
    'The browser tests need Chromium, and it could not be installed: put it on the PATH, or set CHROMIUM to the binary',
  );
}

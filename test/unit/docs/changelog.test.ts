import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

const changelog = readFileSync(join(packageRoot, 'CHANGELOG.md'), 'utf8');

/** Returns the text of "Action required" of a version, on one line. */
function readRequiredActions(version: string): string {
  const section = changelog.split(/^## /m).find((text) => text.startsWith(`[${version}]`)) ?? '';
  const actions = section.split(/^### /m).find((text) => text.startsWith('Action required')) ?? '';
  return actions.replaceAll(/\s+/g, ' ');
}

test.each([
  ['`each` skips rows that its writes unmatch', /`each`[^.]* skips [^.]*own writes/],
  ['an empty sum is padded', /"0\.00"/],
  ['a decimal input has a wider type', /type of a decimal [^.]*wider/],
  ['the option `fetch` gets a URL', /option `fetch`[^]*URL/],
  ['`init` chooses ports and passwords', /`init`[^.]* ports and passwords/],
  ['a guest token with a new `sub` fails', /guest[^.]* new `sub`/],
])('users of 0.7.0 are told to act because %s', (_change, words) => {
  expect(readRequiredActions('0.8.0')).toMatch(words);
});

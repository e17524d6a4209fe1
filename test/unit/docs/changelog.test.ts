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

test.each([
  ['a frozen row refuses an assignment', /assignment to a frozen row/g],
  ['a late `at` is no TypeError', /`at` beyond[^.]* `TypeError`/g],
  ['a cursor of an ordered enum is not base64url', /ordered enum[^.]* base64url/g],
  ['an ignored header adds extensions', /ignores the header `Authorization`[^.]* `extensions/g],
  ['`getToken` is called again', /calls `getToken` again/g],
  ['an ordered label decides an order', /label is an enum with `ordered: true`/g],
])('users of 0.8.0 are told once to act because %s', (_change, words) => {
  expect(readRequiredActions('0.9.0').match(words)).toHaveLength(1);
});

test('each version from 0.4.0 on begins with at most five highlights, and its actions with the risks to data', () => {
  const versions = changelog.split(/^## /m).filter((text) => /^\[0\.(?:[4-9]|\d\d)\./.test(text));
  expect(versions.length).toBeGreaterThan(6);
  for (const text of versions) {
    const [highlights = '', actions] = text.split(/^### /m);
    expect(highlights.match(/^- /gm)?.length).toBeLessThanOrEqual(5);
    expect(actions).toMatch(/^Action required\s+#### Risks to data/);
  }
});

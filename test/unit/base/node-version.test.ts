import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findNodeProblem } from '../../../src/base/node-version.js';
import { packageRoot } from '../../../src/base/package-root.js';

const findProblem = (version: string) => findNodeProblem({ version, hasTemporal: true });

test('exactly the versions of Node.js that package.json allows are accepted', () => {
  const { engines } = JSON.parse(readFileSync(`${packageRoot}package.json`, 'utf8'));
  const [major, minor] = engines.node.replace('>=', '').split('.').map(Number);
  for (const version of [`${major}.${minor}.0`, `${major}.100.0`, `${major + 1}.0.0-pre`, '100.1.0'])
    expect(findProblem(version)).toBeNull();
  for (const version of [`${major}.${minor - 1}.9`, `${major}.2.0`, `${major - 1}.99.0`, '8.17.0'])
    expect(findProblem(version)).toBe(
      `Node.js ${version} is too old: install Node.js ${major}.${minor} or later`,
    );
});

test('a build without Temporal is refused', () => {
  expect(findNodeProblem({ version: '26.15.0', hasTemporal: false })).toContain('lacks Temporal');
});

test('JSON.parse of this Node.js does not give an escaped key the name of an earlier key', () => {
  // V8 forgets the keys of an object that it has collected, so both objects are kept.
  const texts = [String.raw`{"probe":1,"gr\\u0":1}`, String.raw`{"probe":1,"gr\u00f6\u00dfe":1}`];
  const objects = texts.map((text): object => JSON.parse(text));
  expect(objects.map((object) => Object.keys(object)[1])).toEqual(['gr\\u0', 'größe']);
});

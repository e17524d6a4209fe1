import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { assertSupportedNode } from '../../../src/base/node-version.js';
import { packageRoot } from '../../../src/base/package-root.js';

test('exactly the versions of Node.js that package.json allows are accepted', () => {
  const { engines } = JSON.parse(readFileSync(`${packageRoot}package.json`, 'utf8'));
  const major = Number(engines.node.replace('>=', ''));
  expect(() => assertSupportedNode(`${major}.0.0`)).not.toThrow();
  expect(() => assertSupportedNode('100.1.0')).not.toThrow();
  expect(() => assertSupportedNode(`${major - 1}.9.0`)).toThrow(`Node.js ${major - 1}.9.0 is too old`);
});

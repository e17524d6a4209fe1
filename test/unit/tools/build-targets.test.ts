import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findBuildTargets } from '../../support/setup/build-targets.js';

test.each([
  { use: 'only real nodes and the sources', file: 'cluster/cases/cases', targets: [] },
  { use: 'a browser', file: 'long/web/pages/readme-chromium', targets: ['pages'] },
  { use: 'a command', file: 'cluster/existing/foreign-keys', targets: ['pages', 'bundle'] },
  { use: 'the test gateway of users', file: 'cluster/expiry/expiry', targets: ['pages', 'bundle'] },
])('a file that uses $use waits for $targets', ({ file, targets }) => {
  expect(findBuildTargets([`${packageRoot}test/${file}.test.ts`])).toEqual(targets);
});

import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

test.each([
  ['refusal', 0],
  ['new Error("Another")', 1],
])('after an unhandled rejection with %s, the process exits with %i', (reason, status) => {
  const code = `import { markAsReported } from './dist/src/extensions/database/refused-writes.js';
    const refusal = new Error('Refused');
    markAsReported(refusal);
    Promise.reject(${reason});`;
  const child = spawnSync(process.execPath, ['--input-type=module', '--eval', code], {
    cwd: packageRoot,
    encoding: 'utf8',
    timeout: 30_000,
  });
  expect([child.status, child.stderr.includes('Another')]).toEqual([status, status === 1]);
});

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

const script = `
  import { runWithoutOptimizer } from './dist/src/local/optimizer-pause.js';
  function square(number) { return number * number; }
  const heat = () => new Uint8Array(2_000_000).forEach(square);
  await runWithoutOptimizer(async () => { heat(); throw new Error('a mistake'); }).catch(() => {});
  if (process.argv[1] === 'again') heat();`;

async function traceOptimizer(mode: 'once' | 'again'): Promise<string> {
  const flags = ['--trace-opt', '--no-concurrent-recompilation', '--input-type=module'];
  const args = [...flags, '--eval', script, mode];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: packageRoot });
  return stdout;
}

test('a hot function is optimized only after the pause, which also ends by a failure', async () => {
  const optimization = /completed.*square.*TURBOFAN/;
  expect(await traceOptimizer('once')).not.toMatch(optimization);
  expect(await traceOptimizer('again')).toMatch(optimization);
});

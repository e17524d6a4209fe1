import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { InvalidTokenError } from '../../../src/auth/errors.js';
import type { Credentials } from '../../../src/auth/identity.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { startGateway } from '../http/gateway-under-test.js';

test('the worker tries a renewed token, and exits when the newest one is refused', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'worker-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const TOKEN_FILE = join(cwd, 'token');
  writeFileSync(TOKEN_FILE, 'first\n');
  const sent: unknown[] = [];
  function identify({ authorization }: Credentials): never {
    sent.push(authorization);
    writeFileSync(TOKEN_FILE, 'second\n');
    throw new InvalidTokenError('The token has expired');
  }
  await using gateway = await startGateway({ authenticator: { identify } });
  const env = { GATEWAY_URL: `${gateway.url}/graphql`, TOKEN_FILE };
  const script = join(packageRoot, 'examples/recipes/webhook-worker.mjs');
  const worker = spawn(process.execPath, [script], { cwd, env, stdio: 'ignore' });
  onTestFinished(() => void worker.kill());
  expect(await once(worker, 'exit')).toEqual([1, null]);
  expect(sent).toEqual(['Bearer first', 'Bearer second']);
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { packageRoot } from '../../src/package-root.js';
import { findFreePorts } from '../../tools/testkit/free-ports.js';
import { waitFor } from '../../tools/testkit/wait-for.js';

export const freeOrigin = async (): Promise<string> => `http://127.0.0.1:${(await findFreePorts(1))[0]}`;

/** Runs the command of docs/clients.md, `vite examples/react`. Resolves when it serves `origin`. */
export async function serveExamplePages(
  origin: string,
  environment: { readonly GATEWAY_URL: string; readonly VITE_GRAPHQL_URL?: string },
): Promise<() => Promise<void>> {
  const { hostname, port } = new URL(origin);
  const args = ['examples/react', '--host', hostname, '--port', port, '--strictPort'];
  const vite = spawn('node_modules/.bin/vite', args, {
    cwd: packageRoot,
    env: { ...process.env, NODE_ENV: 'development', ...environment },
    stdio: ['pipe', 'ignore', 'inherit'], // Vite exits when its input ends, so it cannot outlive the tests.
  });
  const exited = once(vite, 'exit');
  await waitFor('Vite responds', () =>
    fetch(origin, { method: 'HEAD' }).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  return async () => {
    vite.kill();
    await exited;
  };
}

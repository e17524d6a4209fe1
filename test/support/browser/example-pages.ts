import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { Launched } from '../processes/launched.js';

export const freeOrigin = async (): Promise<string> => `http://127.0.0.1:${(await findFreePorts(1))[0]}`;

/** Runs the command of docs/clients.md, `vite examples/react`. Resolves when it serves `origin`. */
export async function serveExamplePages(
  origin: string,
  environment: { readonly GATEWAY_URL: string; readonly VITE_GRAPHQL_URL?: string },
): Promise<() => Promise<void>> {
  const { hostname, port } = new URL(origin);
  const args = ['examples/react', '--host', hostname, '--port', port, '--strictPort'];
  const vite = new Launched(['node_modules/.bin/vite', ...args], {
    PATH: process.env['PATH'],
    ...environment,
  });
  await vite.waitForOutput(/ready in/);
  return async () => {
    vite.signal('SIGTERM');
    await vite.exit();
  };
}

import { defineConfig } from 'vitest/config';

// type-graphql is CommonJS and would load a second copy of graphql: one name, one file.
const alias = [{ find: /^graphql$/, replacement: 'graphql/index.js' }];

// Installs Tarantool as `npm start` does.
const tarantool = 'test/support/setup/tarantool-setup.ts';

// Also builds the project with its pages.
const withTarantool = [tarantool, 'test/support/setup/build-setup.ts'];

// Has HAProxy installed in the same way.
const withHAProxy = [...withTarantool, 'test/support/setup/haproxy-setup.ts'];

// Has a browser installed where it can be.
const browser = 'test/support/setup/browser-setup.ts';

/**
 * One project per kind of test: the kind decides how long a test may take and how many files run side by side. The files of a
 * worker share its process, so that their imports are loaded once. The kinds run one after another.
 */
const project = (
  name: string,
  options: { order: number; timeoutMs: number; workers: number; globalSetup?: string[] },
) => ({
  resolve: { alias },
  test: {
    name,
    globalSetup: options.globalSetup ?? [],
    setupFiles: ['test/support/setup/seed.ts'],
    include: [`test/${name}/**/*.test.ts`],
    testTimeout: options.timeoutMs,
    hookTimeout: options.timeoutMs,
    pool: 'forks' as const,
    maxWorkers: options.workers,
    isolate: false,
    sequence: { groupOrder: options.order },
  },
});

export default defineConfig({
  test: {
    projects: [
      project('unit', { order: 1, timeoutMs: 5_000, workers: 2 }),
      project('contract', { order: 2, timeoutMs: 30_000, workers: 2, globalSetup: withTarantool }),
      // What released versions promised.
      project('compatibility', { order: 3, timeoutMs: 60_000, workers: 2, globalSetup: [tarantool] }),
      // Mostly wait for elections.
      project('cluster', { order: 4, timeoutMs: 120_000, workers: 3, globalSetup: withHAProxy }),
      project('browser', {
        order: 5,
        timeoutMs: 120_000,
        workers: 2,
        globalSetup: [...withTarantool, browser],
      }),
      // Only in `npm run test:all`. They keep both cores busy.
      project('long', { order: 6, timeoutMs: 300_000, workers: 1, globalSetup: [...withHAProxy, browser] }),
    ],
  },
});

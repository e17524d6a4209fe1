import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { FailureReporter } from './test/support/setup/failure-reporter.js';
import { SkipReporter } from './test/support/setup/skip-reporter.js';

// Vite would choose the CommonJS build of graphql, and the libraries get the ES modules from Node.js: one name, one file.
const alias = [{ find: /^graphql$/, replacement: fileURLToPath(import.meta.resolve('graphql')) }];

// Once per run. They install a missing program as `npm start` does.
const tarantool = 'test/support/setup/tarantool-setup.ts';
const haproxy = 'test/support/setup/haproxy-setup.ts';
const browser = 'test/support/setup/browser-setup.ts';

// Tests create many short-lived objects, so a larger young generation needs fewer collections.
const execArgv = ['--max-semi-space-size=64'];

/** Stages run one after another. The projects of a stage share its workers, and start in the order of their names. */
const stages = {
  // These only compute, and have a short time limit: one for each core.
  unit: { maxWorkers: 2, sequence: { groupOrder: 1 }, execArgv },
  // Three keep two cores busy while tests wait for nodes.
  main: { maxWorkers: 3, sequence: { groupOrder: 2 }, execArgv },
  // More would starve the nodes, which then start elections.
  long: { maxWorkers: 3, sequence: { groupOrder: 3 }, execArgv },
  serial: { maxWorkers: 1, sequence: { groupOrder: 4 } },
};

interface Project {
  readonly stage: keyof typeof stages;
  readonly timeoutMs: number;
  readonly globalSetup?: string[];
  /** Below `test`. Default: the name of the project. */
  readonly folder?: string;
  readonly exclude?: string[];
}

/** The files of a worker share its process, so that their imports are loaded once. Each project starts new workers. */
const project = (
  name: string,
  { stage, timeoutMs, globalSetup = [], folder = name, exclude = [] }: Project,
) => ({
  resolve: { alias },
  test: {
    name,
    globalSetup,
    setupFiles: ['test/support/setup/seed.ts'],
    include: [`test/${folder}/**/*.test.ts`],
    exclude,
    tags: [
      {
        name: 'tarantool-2',
        description: 'The gate runs this long test on Tarantool 2, even if it has Tarantool 3.',
      },
    ],
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    pool: 'forks' as const,
    isolate: false,
    // Libraries are imported as in Node.js, without a proxy that slows down each use of their exports.
    deps: { interopDefault: false },
    ...stages[stage],
  },
});

const main = { stage: 'main', timeoutMs: 120_000 } as const;
const long = { timeoutMs: 300_000, globalSetup: [tarantool, haproxy, browser] };

/** This file tests nothing: test/compatibility/README.md. */
const releaseRecorder = 'test/compatibility/record.test.ts';
const isRecordingRelease = process.env['RELEASE'] !== undefined;

export default defineConfig({
  test: {
    // Otherwise each project compiles the sources again.
    fsModuleCache: true,
    fsModuleCachePath: 'dist/.test-modules',
    globalSetup: ['test/support/setup/build-setup.ts'],
    reporters: ['default', new SkipReporter(process.env['TEST_RESULTS']), new FailureReporter()],
    projects: [
      project('unit', { stage: 'unit', timeoutMs: 5_000 }),
      project('cluster', {
        ...main,
        folder: '{cluster,compatibility}',
        exclude: isRecordingRelease ? [] : [releaseRecorder],
        globalSetup: [tarantool],
      }),
      project('contract', main),
      project('long', { ...long, stage: 'long' }),
      project('serial', { ...long, stage: 'serial' }),
    ],
  },
});

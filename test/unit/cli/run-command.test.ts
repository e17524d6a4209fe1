import { afterEach, expect, test, vi } from 'vitest';
import { readOrReport, runCommand } from '../../../src/cli/run-command.js';
import { ConfigError } from '../../../src/base/errors.js';

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

/** What the commands print to standard error. */
async function printed(run: () => Promise<unknown>): Promise<string> {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  await run();
  return write.mock.calls.map(([text]) => String(text)).join('');
}

const fails = async (error: Error): Promise<never> => {
  throw error;
};

test.each([
  ['EMFILE', 'This process cannot open more files and connections: raise its limit with "ulimit -n 65536"'],
  ['ENFILE', 'This machine cannot open more files and connections: raise the limit'],
])(
  'a command that fails by a limit of open files says so, and not what else could be wrong: %s',
  async (code, fix) => {
    const cause = Object.assign(new Error(`${code}: too many open files, open '/srv/config.yaml'`), { code });
    const error = new ConfigError('Invalid cluster configuration', ['set CLUSTER_CONFIG to the path'], {
      cause,
    });
    const expected = `${cause.message}. ${fix}`;
    expect(await printed(() => runCommand(() => fails(error)))).toContain(expected);
    expect(process.exitCode).toBe(1);
    expect(await printed(() => readOrReport(() => fails(error)))).toContain(expected);
    expect(await printed(() => runCommand(() => fails(error)))).not.toContain('CLUSTER_CONFIG');
  },
);

test('a command whose cleanups fail too prints each failure, in the order of their occurrence', async () => {
  const output = await printed(() =>
    runCommand(async () => {
      await using releases = new AsyncDisposableStack();
      releases.defer(() => fails(new ConfigError('Cannot unlock', [])));
      releases.defer(() => fails(new ConfigError('Cannot stop', [])));
      return await fails(new ConfigError('Cannot start', []));
    }),
  );
  expect(output).toBe('Cannot start\nCannot stop\nCannot unlock\n');
  expect(process.exitCode).toBe(1);
});

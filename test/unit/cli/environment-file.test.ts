import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parseDotEnv } from '../../../src/config/dot-env.js';
import { parseEnvironmentFile, readEnvironment } from '../../../src/cli/environment-file.js';

test.each([
  ['A=hr=a,b;ops=c', 'hr=a,b;ops=c'],
  ['A=pass#word "x"', 'pass#word "x"'],
  ['  A = two words \r\n', 'two words'],
  ['A=1\nA=2\n# A=3\n; A=4', '2'],
  ['A=\n\n', ''],
  ['A=hr=a;\\\nops=c', 'hr=a;ops=c'],
  ['A=a\\\\b\\c', 'a\\bc'],
  ["A=' a\\b\nB=c'", ' a\\b\nB=c'],
  ['A="a\\"b\\c" ', 'a"b\\c'],
])('%j has the value that systemd reads', (text, value) => {
  expect(parseEnvironmentFile(text)).toEqual({ variables: { A: value }, warnings: [] });
});

test('a missing file is an error', async () => {
  await expect(readEnvironment('/nowhere/gateway.env')).rejects.toThrow(
    'Invalid environment file /nowhere/gateway.env: the file does not exist',
  );
});

test.each([
  ['export A=on', 'on'],
  ['A=1\r\n\texport  A = on # a comment\r\n', 'on'],
  ['export A="a\\nb\nB=c" # a comment', 'a\nb\nB=c'],
  ["export A='a # b'", 'a # b'],
])('%j is read as in .env', (text, value) => {
  expect(parseEnvironmentFile(text)).toEqual({ variables: { A: value }, warnings: [] });
});

test('any line with export has the variables that it has in .env', async () => {
  const value = fc.string({ unit: fc.constantFrom('a', ' ', '#', ';', '"', "'", '`', '\\', '$', '=') });
  await fc.assert(
    fc.property(value, (written) => {
      const line = `export A=${written}`;
      expect(parseEnvironmentFile(line)).toEqual(parseDotEnv(line));
    }),
  );
});

test.each(['FEDERATION', 'FEDERATION: on', 'set A=1', 'export A', 'A-B=1', 'export A="secret'])(
  'the skipped line %j gets a warning without its text',
  (line) => {
    expect(parseEnvironmentFile(`# A comment\n\n${line}\nB=1`)).toEqual({
      variables: { B: '1' },
      warnings: ['line 3 is ignored: write NAME=value'],
    });
  },
);

test.each(['A=on # why', 'A="on" # why'])('the comment in %j gets a warning', (line) => {
  expect(parseEnvironmentFile(line).warnings).toEqual([expect.stringContaining('are part of A')]);
});

test('a file named .env is read as start reads it, and its warnings are printed', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'environment-'));
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(async () => {
    write.mockRestore();
    await rm(folder, { recursive: true });
  });
  const path = join(folder, '.env');
  await writeFile(path, 'FEDERATION=on # for the router\nexport CLUSTER_CONFIG=config.yaml\nPORT 80');
  expect(await readEnvironment(path)).toEqual({
    FEDERATION: 'on',
    CLUSTER_CONFIG: join(folder, 'config.yaml'),
  });
  expect(write.mock.calls).toEqual([[`${path}: line 3 is ignored: write NAME=value\n`]]);
});

test.each([
  { text: 'PORT=1', used: '/copy.yaml', notice: 'Using CLUSTER_CONFIG=/copy.yaml' },
  { text: 'CLUSTER_CONFIG=/own.yaml', used: '/own.yaml', notice: '/copy.yaml of the environment is ignored' },
])('CLUSTER_CONFIG beside a file with $text is not ignored silently', async ({ text, used, notice }) => {
  const folder = await mkdtemp(join(tmpdir(), 'environment-'));
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.stubEnv('CLUSTER_CONFIG', '/copy.yaml');
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    write.mockRestore();
    await rm(folder, { recursive: true });
  });
  await writeFile(join(folder, '.env'), text);
  expect(await readEnvironment(join(folder, '.env'))).toMatchObject({ CLUSTER_CONFIG: used });
  expect(write.mock.calls).toEqual([[expect.stringContaining(notice)]]);
});

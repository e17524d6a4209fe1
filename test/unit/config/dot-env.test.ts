import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { loadDotEnv, parseDotEnv, warnOfDotEnv } from '../../../src/config/dot-env.js';

test.each([
  ['A=hr=a,b;ops=c', 'hr=a,b;ops=c'],
  ['export A=1', '1'],
  ['# B=1\r\n\r\n\tA = two words \r\n', 'two words'],
  ['A=1\rA=2\r', '2'],
  ['A=pass#word # a comment', 'pass#word'],
  ['A= # a comment', ''],
  ["A=it's", "it's"],
  ["A=' a\\n # ${B}' # a comment", ' a\\n # ${B}'],
  ['A="a\\nb\\"c\\d\r\nB=e"', 'a\nb"c\\d\nB=e'],
])('%j has the value %j', (text, A) => {
  expect(parseDotEnv(text)).toEqual({ variables: { A }, warnings: [] });
});

test('a line that is no assignment has a warning without its text, and hides no other line', () => {
  expect(parseDotEnv('A: secret\nB=1\n\nC="secret\nD=${B}/x')).toEqual({
    variables: { B: '1', D: '${B}/x' },
    warnings: [
      'line 1 is ignored: write NAME=value',
      'line 4 is ignored: write NAME=value',
      'D is used as written: variables are not expanded',
    ],
  });
});

test('any texts are read back from double quotes', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'an =#\'"`\\\n\tü'.split('')) });
  await fc.assert(
    fc.property(fc.dictionary(fc.stringMatching(/^[A-Z]\w*$/), text), (variables) => {
      const lines = Object.entries(variables).map(
        ([name, value]) => `${name}="${value.replaceAll(/["\\]/g, '\\$&')}"`,
      );
      expect(parseDotEnv(lines.join('\n'))).toEqual({ variables, warnings: [] });
    }),
  );
});

describe('the .env of a project, from a subfolder', () => {
  let project: string;
  beforeEach(async () => {
    project = await mkdtemp(join(tmpdir(), 'dot-env-'));
    await writeFile(join(project, 'config.yaml'), 'roles: [roles.records]');
    const cwd = vi.spyOn(process, 'cwd').mockReturnValue(join(project, 'operations'));
    return async () => {
      cwd.mockRestore();
      await rm(project, { recursive: true });
    };
  });

  test('adds what the environment lacks, with paths that start at the project', async () => {
    const text = '\uFEFFPORT=1\nHOST=a\nDATA_DIR=data\nTARANTOOL=tarantool3\nOWN_FILE=b';
    await writeFile(join(project, '.env'), text, 'utf16le');
    const environment = { PORT: '2', HOST: '' };
    expect(await loadDotEnv(environment)).toEqual([]);
    expect(environment).toEqual({
      PORT: '2',
      HOST: '',
      DATA_DIR: join(project, 'data'),
      TARANTOOL: 'tarantool3',
      OWN_FILE: 'b',
    });
  });

  test('is named by the other commands if they lack its variables', async () => {
    await writeFile(join(project, '.env'), 'PORT=1\nHOST=a');
    expect(await warnOfDotEnv({ PORT: '2' })).toEqual([
      `This command does not read ${project}/.env, so it runs without HOST. If it needs these settings, put them into the environment; most commands also take --environment-file`,
    ]);
    expect(await warnOfDotEnv({ PORT: '2', HOST: 'a' })).toEqual([]);
  });

  test('stops only start if it is no text', async () => {
    await writeFile(join(project, '.env'), 'A=ü', 'latin1');
    await expect(loadDotEnv({})).rejects.toThrow('.env: column 3 of line 1 is not UTF-8');
    expect(await warnOfDotEnv({})).toEqual([]);
  });

  test('can be a folder', async () => {
    await mkdir(join(project, '.env'));
    expect(await loadDotEnv({})).toEqual([]);
  });
});

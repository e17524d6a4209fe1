import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { assert, property, string } from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { decodeText, explainSystemError, readTextFile } from '../../../src/base/text-file.js';

const bigEndian = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

describe('a text', () => {
  test('is the same in UTF-8, and in every encoding that a mark names', async () => {
    const text = string({ unit: 'grapheme', maxLength: 20 })
      .map((rest) => `a${rest}`)
      .filter((given) => !given.includes('\0'));
    await assert(
      property(text, (given) => {
        const marked = [
          Buffer.from(`\uFEFF${given}`),
          Buffer.from(`\uFEFF${given}`, 'utf16le'),
          bigEndian(`\uFEFF${given}`),
        ];
        for (const bytes of [Buffer.from(given), ...marked]) expect(decodeText(bytes)).toBe(given);
      }),
      { numRuns: 300 },
    );
  });

  test.each([
    [
      'Latin-1',
      Buffer.from('name: x\ncity: M\u00FCnchen\n', 'latin1'),
      'column 8 of line 2 is not UTF-8: save the file as UTF-8',
    ],
    ['a cut character', Buffer.from('\u00E9').subarray(0, 1), 'column 1 of line 1 is not UTF-8'],
    ['UTF-16 without a mark', Buffer.from('a: 1', 'utf16le'), 'UTF-16 without a byte order mark'],
    ['binary data', Buffer.from([0x61, 0x62, 0, 1]), 'it is not a text file'],
    ['a cut UTF-16 character', Buffer.from([0xff, 0xfe, 0x61]), 'it is not a text file'],
    ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), 'it is not a text file'],
  ])('is rejected in %s', (_what, bytes, problem) => {
    expect(() => decodeText(bytes)).toThrow(problem);
  });

  test('can be empty', () => {
    expect(decodeText(Buffer.alloc(0))).toBe('');
    expect(decodeText(Buffer.from('\uFEFF'))).toBe('');
  });
});

test('a limit of open files is named as the cause', () => {
  const error = Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' });
  expect(explainSystemError(error).message).toMatch(/^EMFILE: too many open files\. .*ulimit -n/);
});

describe('a text file', () => {
  let directory: string;
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'text-file-'));
    await writeFile(join(directory, 'file'), 'text');
    await symlink('circle', join(directory, 'circle'));
  });
  afterAll(() => rm(directory, { recursive: true }));

  test('has a maximum size', async () => {
    const path = join(directory, 'file');
    expect(await readTextFile(path, 4)).toBe('text');
    await expect(readTextFile(path, 3)).rejects.toThrow('it has more than 3 bytes');
    await expect(readTextFile('/dev/zero', 1_000)).rejects.toThrow('it has more than 1000 bytes');
  });

  test.each([
    ['missing', 'ENOENT', 'the file does not exist'],
    ['file/missing', 'ENOTDIR', 'a part of its path is no directory'],
    ['.', 'EISDIR', 'it is a directory'],
    ['circle', 'ELOOP', 'its symbolic links lead in a circle'],
    ['n'.repeat(300), 'ENAMETOOLONG', 'ENAMETOOLONG: name too long'],
  ])('is rejected with the cause: %s', async (name, code, message) => {
    await expect(readTextFile(join(directory, name), 10)).rejects.toMatchObject({
      code,
      message: expect.stringContaining(message),
    });
  });
});

import { expect, test } from 'vitest';
import { parseEnvironmentFile, readEnvironment } from '../../../src/cli/environment-file.js';

test.each([
  ['A=hr=a,b;ops=c', 'hr=a,b;ops=c'],
  ['A=pass#word "x"', 'pass#word "x"'],
  ['  A = two words \r\n', 'two words'],
  ['A=1\nA=2\n# A=3\n; A=4\nexport A=5', '2'],
  ['A=\n\n', ''],
  ['A=hr=a;\\\nops=c', 'hr=a;ops=c'],
  ['A=a\\\\b\\c', 'a\\bc'],
  ["A=' a\\b\nB=c'", ' a\\b\nB=c'],
  ['A="a\\"b\\c" ', 'a"b\\c'],
])('%j has the value that systemd reads', (text, value) => {
  expect(parseEnvironmentFile(text)).toEqual({ A: value });
});

test('a missing file is an error', async () => {
  await expect(readEnvironment('/nowhere/gateway.env')).rejects.toThrow(
    'Invalid environment file /nowhere/gateway.env: the file does not exist',
  );
});

import { describe, expect, test } from 'vitest';
import { parseCommandLine, renderHelp } from '../../../src/cli/command-line.js';

describe('the command line', () => {
  test('runs a command with its options', () => {
    expect(parseCommandLine(['serve'])).toEqual({
      kind: 'run',
      command: 'serve',
      options: [],
      operands: [],
      values: [],
    });
    expect(parseCommandLine(['topology', '--json'])).toEqual({
      kind: 'run',
      command: 'topology',
      options: ['--json'],
      operands: [],
      values: [],
    });
  });

  test('keeps each use of an option of token', () => {
    expect(parseCommandLine(['token', '--sub', 'ann', '--claim', 'a=1', '--claim=b=2'])).toMatchObject({
      values: [
        ['--sub', 'ann'],
        ['--claim', 'a=1'],
        ['--claim', 'b=2'],
      ],
    });
  });

  test('runs check for npm run gateway -- --check', () => {
    expect(parseCommandLine(['serve', '--check', '--json'])).toEqual({
      kind: 'run',
      command: 'check',
      options: ['--json'],
      operands: [],
      values: [],
    });
  });

  test.each([[['--help']], [['-h']], [['help']], [['serve', '--help']], [['topology', '--json', '--help']]])(
    'shows the help for %j',
    (args) => expect(parseCommandLine(args)).toEqual({ kind: 'help' }),
  );

  test('shows the version', () => {
    expect(parseCommandLine(['--version'])).toEqual({ kind: 'version' });
    expect(renderHelp('1.2.3')).toContain('employee-gateway 1.2.3');
  });

  test.each([
    [[], 'Missing command'],
    [['server'], 'Unknown command "server"'],
    [['check', '--environment-file'], '--environment-file needs a path'],
    [['token', '--sub', '--role', 'hr'], '--sub needs a subject'],
    [['import', 'employees'], 'import needs SPACE FILE'],
    [['toString'], 'Unknown command "toString"'],
    [['serve', '--port', '4000'], 'Unknown option "--port" of serve'],
  ])('rejects %j with the reason', (args, problem) =>
    expect(parseCommandLine(args)).toEqual({ kind: 'invalid', problem }),
  );
});

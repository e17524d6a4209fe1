import { describe, expect, test } from 'vitest';
import { parseCommandLine } from '../../../src/cli/command-line.js';
import { commandsByName } from '../../../src/cli/commands.js';

const parse = (line: string) => parseCommandLine(line === '' ? [] : line.split(' '));

function parseArguments(line: string) {
  const result = parse(line);
  if (result.kind !== 'run') throw new Error(result.text);
  return result.args;
}

function readReply(line: string, kind: 'information' | 'invalid' = 'information'): string {
  const result = parse(line);
  if (result.kind === 'run' || result.kind !== kind) throw new Error(`"${line}" is of kind ${result.kind}`);
  return result.text;
}

describe('arguments', () => {
  test('options can stand before, between and after operands', () => {
    const args = parseArguments('import --upsert employees --format csv a.txt --dry-run');
    expect(args.operands).toEqual(['employees', 'a.txt']);
    expect(args.options).toEqual([
      { name: '--upsert' },
      { name: '--format', value: 'csv' },
      { name: '--dry-run' },
    ]);
  });

  test('a repeated option keeps all values, and the last one wins', () => {
    const args = parseArguments('token --sub bob --claim a=1 --claim=b=2 --sub ann');
    expect(args.getValues('--claim')).toEqual(['a=1', 'b=2']);
    expect(args.getValue('--sub')).toBe('ann');
  });

  test.each(['', '-', '--', '-h', '--version', '-03:00'])('%j can be the value of an option', (value) => {
    expect(parseArguments(`import a b --null ${value}`).getValue('--null')).toBe(value);
    expect(parseArguments(`import a b --null=${value}`).getValue('--null')).toBe(value);
  });

  test('all words after -- are operands', () => {
    const args = parseArguments('erase sessions -- --help -Xk3 --Yb4');
    expect(args).toMatchObject({ operands: ['sessions', '--help', '-Xk3', '--Yb4'], options: [] });
  });

  test('an id that begins with a dash and a digit needs no --', () => {
    const args = parseArguments('erase sessions -5 -3Xk --user ann a -1:2 -- -b');
    expect(args.operands).toEqual(['sessions', '-5', '-3Xk', 'a', '-1:2', '-b']);
    expect(args.getValues('--user')).toEqual(['ann']);
  });

  test('npm run gateway -- --check runs check', () => {
    expect(parse('serve --check --json')).toMatchObject({
      command: 'check',
      args: { options: [{ name: '--json' }] },
    });
  });
});

describe('help', () => {
  test.each(['--help', '-h', 'help', '--help serve', 'help nonsense'])(
    '%s lists the commands in groups',
    (line) => {
      const help = readReply(line);
      expect(help).toMatch(/^Develop:\n {2}init /m);
      for (const name of commandsByName.keys()) expect(help).toContain(`\n  ${name} `);
      expect(help).not.toContain('--json');
    },
  );

  test.each([...commandsByName])(
    '%s has its own help, with a valid example',
    (name, { options, example }) => {
      const help = readReply(`${name} --help`);
      expect(help).toContain(`Usage: employee-gateway ${name} `);
      for (const option of Object.keys(options)) expect(help).toContain(`\n  ${option} `);
      expect(readReply(`${name} -h`)).toBe(help);
      expect(readReply(`help ${name}`)).toBe(help);

      expect(help).toContain(`Example:\n  employee-gateway ${example}\n`);
      expect(parse(example)).toMatchObject({ kind: 'run', command: name });
    },
  );

  test('shows placeholders and defaults', () => {
    expect(readReply('wait -h')).toMatch(/--timeout <seconds> .*\(default: 300 without\s+progress\)/);
  });

  test.each(['import a b --state --help', 'import --nonsense --help'])('%s only shows the help', (line) => {
    expect(readReply(line)).toBe(readReply('help import'));
  });

  test.each(['--version', '--version serve'])('%s prints only the version', (line) => {
    expect(readReply(line)).toMatch(/^\d+\.\d+\.\d+\S*\n$/);
  });
});

describe('mistakes', () => {
  test.each([
    ['', 'Usage: employee-gateway <command>'],
    ['server', "unknown command 'server'\n(Did you mean serve?)\nSee employee-gateway --help"],
    ['server --help', "unknown command 'server'"],
    ['toString', "unknown command 'toString'"],
    ['check --jsno', '(Did you mean --json?)\nSee employee-gateway check --help'],
    ['history employees --limt=500', '(Did you mean --limit?)'],
    ['serve --port 4000', "unknown option '--port'"],
    ['serve --version', "unknown option '--version'"],
    ['erase sessions -Xk3', "unknown option '-Xk3'. If that is an id or a file, write -- before it"],
    ['erase sessions -- -Xk3 --dry-run', "options such as '--dry-run' belong before --"],
    ['undo sessions -- -Xk3 --since=1h', "options such as '--since' belong before --"],
    ['check --environment-file', "option '--environment-file <file>' argument missing"],
    ['import a b --state --dry-run', "option '--state <file>' argument missing"],
    ['undo employees --apply=false', "option '--apply' takes no value"],
    ['import', "missing required argument 'space-or-folder'"],
    ['erase employees', "missing required argument 'id'"],
    ['export employees a.csv', 'too many arguments'],
  ])('%j is refused with the reason', (line, reason) => {
    expect(readReply(line, 'invalid')).toContain(reason);
  });

  test('the value of an unknown option is not printed', () => {
    expect(readReply('plan --password=hunter2', 'invalid')).not.toContain('hunter2');
  });
});

test('the overview names each command that always reads .env, and says when the others do', () => {
  const help = readReply('--help').replaceAll('\n', ' ');
  const [, readers = ''] = /variables\. (.*) also read \.env/.exec(help) ?? [];
  const withProjectSettings = [...commandsByName].filter(
    ([, command]) => command.projectSettings === 'always',
  );
  // These two load the file themselves.
  const expected = ['start', 'token', ...withProjectSettings.map(([name]) => name)];
  expect(readers.split(/, | and /)).toEqual(expected);
  expect(help).toContain('only while start runs');
});

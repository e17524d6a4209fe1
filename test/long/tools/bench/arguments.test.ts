import { describe, expect, test } from 'vitest';
import { ConfigError } from '../../../../src/base/errors.js';
import { parseArguments } from '../../../../tools/bench/arguments.js';

function problemsOf(...args: readonly string[]): readonly string[] {
  try {
    parseArguments(args);
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
  return [];
}

const full = { rounds: 15, measureMs: 500, warmUpMs: 5_000 };

describe('The arguments of npm run bench', () => {
  test.each([
    [[], { kind: 'compare', ...full, changes: { ...full, isQuick: false, subscribers: 10_000 } }],
    [['--quick'], { kind: 'compare', rounds: 3, measureMs: 250, warmUpMs: 500, changes: null }],
    [
      ['--changes', '--rounds=2', '--seconds', '1', '--subscribers=9'],
      { kind: 'changes', rounds: 2, measureMs: 1_000, warmUpMs: 10_000, isQuick: false, subscribers: 9 },
    ],
    [['--fan-out'], { kind: 'fan-out', subscribers: 10_000, rounds: 5 }],
    [
      ['--fan-out', '--subscribers', '300', '--rounds', '1'],
      { kind: 'fan-out', subscribers: 300, rounds: 1 },
    ],
    [['--archive'], { kind: 'archive', ...full, rows: 1_000_000 }],
    [['--orders'], { kind: 'orders', rounds: 5, measureMs: 3_000, warmUpMs: 120_000 }],
    [['--transfers'], { kind: 'transfers', rounds: 7, measureMs: 2_000, warmUpMs: 10_000 }],
    [['--archive', '--rows=5'], { kind: 'archive', ...full, rows: 5 }],
    [['--writes'], { kind: 'writes', ...full, isQuick: false }],
    [['--shards', '--quick'], { kind: 'shards', rounds: 3, measureMs: 250, warmUpMs: 500, isQuick: true }],
    [['--soak'], { kind: 'soak', minutes: 10 }],
    [['--soak', '--minutes=0.5'], { kind: 'soak', minutes: 0.5 }],
    [['--help'], { kind: 'help' }],
  ])('%j', (args, expected) => {
    expect(parseArguments(args)).toEqual(expected);
  });

  test('are rejected with every problem', () => {
    expect(problemsOf('--rounds', '0', '--seconds', 'x', '--fast')).toEqual([
      'Unknown option --fast',
      '--rounds is "0": use an integer from 1 to 100',
      '--seconds is "x": use a number above 0, up to 60',
    ]);
  });

  test.each([
    [['--minutes=5'], 'Unknown option --minutes'],
    [['--soak', '--rounds=3'], 'Unknown option --rounds'],
    [['--fan-out', '--quick'], 'Unknown option --quick'],
    [['--fan-out', '--soak'], 'Unknown option --soak'],
  ])('are rejected if they do not belong to the mode: %j', (args, problem) => {
    expect(problemsOf(...args)).toEqual([problem]);
  });
});

import { describe, expect, test } from 'vitest';
import { ConfigError } from '../../../../src/base/errors.js';
import { parseArguments, usage } from '../../../../tools/chaos/arguments.js';
import { faultKinds } from '../../../../tools/chaos/faults/schedule.js';

const parse = (mode: 'chaos' | 'drill', ...args: readonly string[]) => parseArguments(mode, args, () => 42);

function problemsOf(...args: Parameters<typeof parse>): readonly string[] {
  try {
    parse(...args);
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
  return [];
}

describe('The arguments of npm run chaos', () => {
  test('are optional', () => {
    const plan = {
      mode: 'chaos',
      durationMs: 120_000,
      seed: 42,
      kinds: faultKinds,
      busyProcesses: 0,
      hasArchive: false,
      hasRebuild: false,
      hasLargeWrites: true,
      hasTasks: false,
      stepsClocks: false,
    };
    expect(parse('chaos')).toEqual({ kind: 'run', plan, json: null, directory: null });
  });

  test('select cases of the overload trial', () => {
    const args = ['--overload', '--workloads', 'routes', '--disturbances', 'surge,freeze'];
    const plan = { mode: 'overload', workloads: ['routes'], disturbances: ['freeze', 'surge'] };
    expect(parse('chaos', ...args)).toMatchObject({ plan });
    expect(problemsOf('chaos', '--overload', '--workloads', 'rest')).toHaveLength(1);
  });

  test('set the duration, the seed and the faults', () => {
    const args = [
      '--minutes',
      '0.5',
      '--archive',
      '--seed=7',
      '--starve=8',
      '--faults',
      'partition, kill',
      '--json',
      'a',
      '--keep',
      'b',
    ];
    const plan = {
      mode: 'chaos',
      durationMs: 30_000,
      seed: 7,
      kinds: ['kill', 'partition'],
      busyProcesses: 8,
      hasArchive: true,
      hasRebuild: false,
      hasLargeWrites: true,
      hasTasks: false,
      stepsClocks: false,
    };
    expect(parse('chaos', ...args)).toEqual({ kind: 'run', plan, json: 'a', directory: 'b' });
    expect(parse('chaos', '--faults', 'all')).toMatchObject({ plan: { kinds: faultKinds } });
  });

  test('include help, which lists every fault', () => {
    expect(parse('chaos', '--help')).toEqual({ kind: 'help' });
    for (const kind of faultKinds) expect(usage.chaos).toMatch(new RegExp(`^ +${kind} `, 'm'));
  });

  test('are rejected with every problem', () => {
    expect(
      problemsOf('chaos', '--minutes', '0', '--seed', 'x', '--faults', 'kill,fire', '--fast', 'now'),
    ).toEqual([
      'Unknown option --fast',
      'Unknown argument "now"',
      '--minutes is "0": use a number above 0, up to 600',
      '--seed is "x": use an integer from 0 to 4294967295',
      '--faults has "fire": use kill, stop, freeze, partition, partition-oneway, reset, delay, killall, snapshot, hang-disk, slow-disk, throttle, throttle-all, hide, join, reload, down-frozen, burst-snapshot, burst-backup, burst-join, or all',
    ]);
    expect(problemsOf('chaos', '--minutes')).toEqual(['--minutes needs a value']);
    expect(problemsOf('chaos', '--seed', '1', '--seed', '2')).toEqual(['--seed is given twice']);
  });
});

describe('The arguments of npm run drill', () => {
  test('are optional', () => {
    const plan = {
      mode: 'drill',
      kills: 1,
      kind: 'kill',
      writingMs: 1_000,
      measuresHalfLoad: false,
      measuresLimit: false,
      megabytes: 0,
    };
    expect(parse('drill')).toEqual({ kind: 'run', plan, json: null, directory: null });
  });

  test.each([
    ['SIGKILL', 'kill'],
    ['term', 'stop'],
    ['sigstop', 'freeze'],
  ])('accept the signal %s as kill(1) does', (name, kind) => {
    const plan = { mode: 'drill', kills: 30, kind, writingMs: 500 };
    expect(parse('drill', '--kills', '30', '--signal', name, '--seconds', '0.5')).toMatchObject({ plan });
  });

  test('are rejected with every problem', () => {
    expect(problemsOf('drill', '--kills', '0', '--signal', 'HUP', '--seconds', 'x', '--seed', '1')).toEqual([
      'Unknown option --seed',
      'Unknown argument "1"',
      '--kills is "0": use an integer from 1 to 100',
      '--signal is "HUP": use SIGKILL, SIGTERM, SIGSTOP',
      '--seconds is "x": use a number above 0, up to 60',
    ]);
  });
});

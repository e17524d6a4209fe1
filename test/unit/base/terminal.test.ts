import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { alignColumns, openTerminal, showReportedProgress } from '../../../src/base/terminal.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const fail = (reject: (error: Error) => void) => reject(new Error('failed'));

function record(isTTY: boolean) {
  let text = '';
  const output = { isTTY, write: (more: string) => void (text += more) };
  return { output, printed: () => text };
}

describe('the terminal', () => {
  test.each([
    [true, {}, true],
    [false, {}, false],
    [true, { NO_COLOR: '1' }, false],
    [true, { NO_COLOR: '' }, true],
    [true, { TERM: 'dumb' }, false],
    [false, { TERM: 'xterm' }, false],
  ])('interactive: %s, with %j: colors %s', (isTTY, environment, colours) => {
    const { paint } = openTerminal(record(isTTY).output, environment);
    expect(paint('green', 'text') !== 'text').toBe(colours);
  });

  test('shows the progress with the elapsed time, then clears the line', async () => {
    const { output, printed } = record(true);
    const work = new Promise<void>((resolve) => void setTimeout(resolve, 2_500));
    const shown = openTerminal(output, {}).showProgress('Waiting', work);
    await vi.advanceTimersByTimeAsync(2_500);
    await shown;
    expect(printed().replaceAll('\u001B[K', '').split('\r')).toEqual([
      '',
      'Waiting ... 0 s',
      'Waiting ... 1 s',
      'Waiting ... 2 s',
      '',
    ]);
    expect(vi.getTimerCount()).toBe(0);
  });

  test.each([
    [10, 'Waiting f'],
    [undefined, 'Waiting for a leader'],
    [0, 'Waiting for a leader'],
  ])('with %s columns: the progress line fits into one line', async (columns, shown) => {
    const { output, printed } = record(true);
    const width = columns === undefined ? {} : { columns };
    await openTerminal({ ...output, ...width }, {}).showProgress(
      () => 'Waiting for a leader',
      Promise.resolve(),
    );
    expect(printed().replaceAll('\u001B[K', '').split('\r')).toEqual(['', shown, '']);
  });

  test('shows what long work has last reported', async () => {
    const { output, printed } = record(false);
    const shown = showReportedProgress(openTerminal(output, {}), 'Copying', (onProgress) => {
      setTimeout(() => onProgress('5 MiB'), 15_000);
      return new Promise((resolve) => setTimeout(resolve, 25_000));
    });
    await vi.advanceTimersByTimeAsync(25_000);
    await shown;
    expect(printed()).toBe('Copying ...\nCopying ... 10 s\nCopying ... 20 s, 5 MiB\n');
  });

  test('prints other lines above the progress line', async () => {
    const { output, printed } = record(true);
    const terminal = openTerminal(output, {});
    const work = new Promise<void>((resolve) => void setTimeout(resolve, 500));
    const shown = terminal.showProgress('Waiting', work);
    terminal.say('a node has died');
    await vi.advanceTimersByTimeAsync(500);
    await shown;
    terminal.say('done');
    expect(printed().replaceAll('\u001B[K', '').split('\r')).toEqual([
      '',
      'Waiting ... 0 s',
      'a node has died\n',
      'Waiting ... 0 s',
      'done\n',
    ]);
  });

  test('writes a line every 10 s to a file, and rejects as the work does', async () => {
    const { output, printed } = record(false);
    const work = new Promise<void>((_, reject) => void setTimeout(fail, 25_000, reject));
    const shown = expect(openTerminal(output, {}).showProgress('Waiting', work)).rejects.toThrow('failed');
    await vi.advanceTimersByTimeAsync(25_000);
    await shown;
    expect(printed()).toBe('Waiting ...\nWaiting, still ...\nWaiting, still ...\n');
    expect(vi.getTimerCount()).toBe(0);
  });
});

test('columns are as wide as their widest cell, and lines have no trailing spaces', () => {
  expect(
    alignColumns([
      ['a', 'long', ''],
      ['longer', 'b', 'c'],
    ]),
  ).toEqual(['a       long', 'longer  b     c']);
});

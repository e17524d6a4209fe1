import { expect, test } from 'vitest';
import { parseCommandLine } from '../../../src/cli/command-line.js';
import { parseTasksRequest } from '../../../src/cli/tasks/request.js';
import { renderTasks } from '../../../src/cli/tasks/tasks-text.js';

function parse(line: string) {
  const commandLine = parseCommandLine(line.split(' '));
  if (commandLine.kind !== 'run') throw new Error(commandLine.text);
  return parseTasksRequest(commandLine.args);
}

test.each([
  ['tasks', { action: 'count' }],
  ['tasks retry a b', { action: 'retry', ids: ['a', 'b'] }],
  [
    'tasks cancel --kind mail --state failed',
    { action: 'cancel', selection: { kind: 'mail', state: 'failed' } },
  ],
  [
    'tasks list --after mail/blocked/-5/a',
    { after: { kind: 'mail', state: 'blocked', due_at: -5, id: 'a' } },
  ],
])('%s is understood', (line, request) => {
  expect(parse(line)).toMatchObject(request);
});

test.each([
  ['tasks run', 'run needs the name of one task'],
  ['tasks run payroll --args [1]', '--args must be a JSON object'],
  ['tasks list --args {}', '--args is not for list'],
  ['tasks remove', 'is no action'],
  ['tasks cancel', 'needs either ids, or --kind or --state'],
  ['tasks cancel a --kind mail', 'needs either ids, or --kind or --state'],
  ['tasks cancel --kind mail --limit 3', '--limit is not for cancel'],
  ['tasks cancel --kind mail --kind audit', '--kind can be given only once'],
  ['tasks pause --kind mail', '--kind is not for pause'],
  ['tasks pause mail', 'pause takes no ids'],
  ['tasks --state failed', '--state needs an action'],
  ['tasks retry --state running', 'cannot be retried'],
  ['tasks list --state done', 'must be waiting, running or failed'],
  ['tasks list --limit 1001', 'must be at most 1000'],
  ['tasks list --after mail/failed/x/a', 'must be the cursor'],
])('%s is refused', (line, problem) => {
  expect(() => parse(line)).toThrow(problem);
});

test('the error of a task cannot control the terminal', () => {
  const time = '2026-01-31T12:00:00.000Z';
  const error = { code: 'A\u001B[2J', message: 'first\nsecond\u202E' };
  const task = { id: 'a', kind: 'mail', attempts: 1, createdAt: time, dueAt: time, keptUntil: null, error };
  expect(renderTasks([{ ...task, state: 'waiting' }]).split('\n')[2]).toBe(
    String.raw`  "A\u001b[2J": "first\nsecond\u202e"`,
  );
});

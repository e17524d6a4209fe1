import { expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { t } from '../../../src/extensions/api.js';
import { EnqueuedTasks } from '../../../src/extensions/database/enqueued-tasks.js';
import { findTaskConflicts, parseTaskKind, type TaskKind } from '../../../src/extensions/tasks/task-kind.js';
import { parseTaskArguments } from '../../../src/extensions/tasks/task-arguments.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { buildTaskInput } from '../../../src/tasks/task-input.js';

const { spaces } = parseDeclaration({ notes: { fields: [{ name: 'id', type: 'unsigned' }] } });

function parse(root: 'Task' | 'Schedule', declaration: object, name = 'send') {
  const given = { root, name, place: 'mail.ts:1', origin: new Error(), declaration, run: () => {} };
  return parseTaskKind(given, { spaces });
}

function declare(declaration: object, name?: string): TaskKind {
  const kind = parse('Task', declaration, name);
  if (Array.isArray(kind)) throw new Error(kind.join());
  return kind;
}

test.each([
  ['Task', { on: { space: 'note' } }, 'send.on.space: must be one of notes, not note'],
  ['Task', { on: { space: 'notes' }, args: { id: t.id } }, 'send.args: cannot be combined with on'],
  ['Task', { on: { space: 'notes' }, each: { space: 'notes' } }, 'send.each: cannot be combined with on'],
  ['Task', { each: { space: 'notes', filter: {} } }, 'send.each.filter: must be a function'],
  ['Task', { each: { space: 'notes', where: {} } }, 'has no option where: use space, filter, derived'],
  ['Task', { each: { space: 'notes', derived: ['size'] } }, 'notes has no derived fields'],
  ['Task', { on: { space: 'notes', derived: ['size'] } }, 'cannot be computed for past versions'],
  ['Task', { tracked: true }, "send.tracked: needs as: 'caller': the counts"],
  [
    'Task',
    { tracked: true, as: 'caller', each: { space: 'notes' }, rows: { all: ['notes'] } },
    'send.tracked: cannot be combined with each.space in rows',
  ],
  ['Task', { timeoutMs: 0 }, 'send.timeoutMs: must be a whole number from 1 to 3600000'],
  ['Task', { retries: 3 }, 'has no option retries: use writes'],
  ['Schedule', {}, "send.cron: must be a cron expression, such as '0 3 * * *'"],
  ['Schedule', { cron: '0 25 * * *' }, 'send.cron: must be a cron expression'],
  [
    'Schedule',
    { cron: '@daily', timeZone: 'SystemV/EST5' },
    'send.timeZone: must be the name of a time zone',
  ],
  ['Schedule', { cron: '@daily', timeZone: 'Berlin' }, 'send.timeZone: must be the name of a time zone'],
] as const)('%s %j is refused', (root, declaration, problem) => {
  expect(parse(root, declaration)).toEqual([expect.stringContaining(problem)]);
});

test.each([
  ['0 12 * * ? *', ['begin with seconds']],
  ['0/15 8 ? * 2 *', ['begin with seconds']],
  ['0 0 12 ? * 2', ['the weekday 1 is Monday']],
  ['0 0 12 * * ?', []],
  ['0 0 12 ? * MON', []],
  ['0 12 * * * *', []],
  ['0 12 * * 1', []],
  ['0 12 ? * MON-FRI *', ['Leave out the year']],
])('the cron expression %s is refused for the reasons %j', (cron, texts) => {
  const kind = parse('Schedule', { cron });
  const messages = Array.isArray(kind) ? kind : [];
  expect(messages).toEqual(texts.map((text) => expect.stringContaining(text)));
});

test('a stored task gets an enum value that its arguments no longer declare', () => {
  const kind = declare({ args: { levels: t.list(t.enum('Level', ['LOW'])) } });
  const task = { id: '', kind: kind.name, attempt: 1, depth: 0, bucket: 1, args: '{"levels":["HIGH"]}' };
  expect(buildTaskInput({ task, kind, spaces, clock: systemClock })).toEqual({ levels: ['HIGH'] });
});

test('two tasks cannot have one name', () => {
  expect(findTaskConflicts([declare({}), declare({}), declare({}, 'other')])).toHaveLength(1);
});

const args = {
  id: t.id,
  at: t.dateTime,
  total: t.decimal,
  data: t.json,
  note: t.nullable(t.string),
  to: t.list(t.input('Recipient', { level: t.enum('Level', ['LOW']) })),
};
const valid = { id: 7, at: new Date(0), total: '1.50', data: { a: [1] }, to: [{ level: 'LOW' }] };

test('a task gets its arguments as a mutation would', () => {
  const kind = declare({ args });
  const tasks = new EnqueuedTasks(kind);
  tasks.add(kind, valid, { at: '2030-01-01T01:00:00+01:00' });
  const [task] = tasks.finish();
  expect(task?.dueAtMs).toBe(Date.parse('2030-01-01T00:00Z'));
  expect(parseTaskArguments(task?.argsJson ?? '', kind)).toEqual({
    ...valid,
    at: expect.stringMatching(/^1970-01-01T00:00:00/),
    note: null,
  });
  expect(parseTaskArguments('{"fromAnotherRelease":1}', declare({}))).toEqual({});
  expect(() => tasks.add(kind, valid)).toThrow('before it returns');
});

test.each([
  [{ ...valid, id: undefined }, {}, 'id is missing'],
  [{ ...valid, at: 'secret' }, {}, 'at is no DateTime'],
  [{ ...valid, to: [{ level: 'HIGH' }] }, {}, 'level must be one of LOW'],
  [{ ...valid, other: 1 }, {}, 'argument of send'],
  [valid, { at: '2030-01-01 12:00' }, 'a time with its zone'],
  [valid, { at: new Date(NaN) }, 'a valid Date'],
  [valid, { delay: 5 }, 'delay'],
  [{ ...valid, note: 'x'.repeat(600_000) }, {}, 'bytes of arguments'],
])('enqueue refuses mistake %#', (given, options, message) => {
  const kind = declare({ args });
  expect(() => new EnqueuedTasks(kind).add(kind, given, options)).toThrow(message);
});

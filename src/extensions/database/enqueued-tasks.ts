import { asObject } from '../../base/json.js';
import { WorkLimitError } from '../../records/model/errors.js';
import type { NewTask } from '../../records/query/tasks.js';
import type { DatabaseUser } from '../declaration.js';
import { parseTaskArguments } from '../tasks/task-arguments.js';
import { findTaskKind, type TaskKind } from '../tasks/task-kind.js';
import { copyAsJson } from '../values.js';
import { assertKnownKeys } from './inputs.js';

/** The key of the method of `db` that `enqueue` of api.ts calls. A symbol cannot collide with the name of a space. */
export const enqueueKey = Symbol.for('employee-gateway.enqueue');

/** The limits of one transaction. A page of `db.find` has as many rows, and the bytes fit into one tuple. */
const maxTasks = 200;
const maxArgumentBytes = 512 * 1024;

/** Collects the tasks that one call of a project's function enqueues. */
export class EnqueuedTasks {
  readonly #user: DatabaseUser;
  readonly #tasks: NewTask[] = [];
  #argumentBytes = 0;
  #isFinished = false;

  constructor(user: DatabaseUser) {
    this.#user = user;
  }

  /** @throws TypeError for a mistake of the project's code, or WorkLimitError at a limit */
  add(task: { readonly origin: object }, args: unknown = {}, options: unknown = {}): void {
    const { root, name } = this.#user;
    if (root === 'GetRoute')
      throw new TypeError(`${name} cannot enqueue a task in a GET or HEAD request: use POST`);
    if (root === 'Query' || root === 'Field' || this.#isFinished)
      throw new TypeError(
        `${name} cannot enqueue a task: only the function that writes can, before it returns`,
      );

    const kind = findEnqueueableKind(task.origin);
    assertKnownKeys(options, ['at'], 'option of enqueue');
    const argsJson = JSON.stringify(copyAsJson(args, `The arguments of ${kind.name}`));
    parseTaskArguments(argsJson, kind);
    assertKnownKeys(args, Object.keys(kind.args), `argument of ${kind.name}`);

    this.#argumentBytes += Buffer.byteLength(argsJson);
    if (this.#tasks.length === maxTasks)
      throw new WorkLimitError(name, `would enqueue more than ${maxTasks} tasks`);
    if (this.#argumentBytes > maxArgumentBytes)
      throw new WorkLimitError(
        name,
        `would enqueue tasks with more than ${maxArgumentBytes} bytes of arguments`,
      );

    const { maxQueued, maxQueuedBytes } = kind;
    const dueAtMs = parseDueTime(asObject(options)['at']);
    const hasEach = kind.each !== undefined;
    this.#tasks.push({ kind: kind.name, argsJson, hasEach, dueAtMs, maxQueued, maxQueuedBytes });
  }

  finish(): readonly NewTask[] {
    this.#isFinished = true;
    return this.#tasks;
  }
}

function findEnqueueableKind(origin: object): TaskKind {
  const kind = findTaskKind(origin);
  if (kind === undefined)
    throw new TypeError(
      'This task has no name, so it cannot be enqueued: export it from a file in operations/',
    );
  if (kind.on !== undefined) throw new TypeError(`${kind.name} has on, so only changes make its tasks`);
  return kind;
}

/** A text without a zone would depend on the time zone of the gateway. */
const timeWithZonePattern = /^\d{4}-\d\d-\d\dT.+(Z|[+-]\d\d:\d\d)$/;

function parseDueTime(at: unknown): number | undefined {
  if (at === undefined) return undefined;
  const isTime = at instanceof Date || (typeof at === 'string' && timeWithZonePattern.test(at));
  const timeMs = isTime ? new Date(at).getTime() : NaN;
  if (Number.isNaN(timeMs))
    throw new TypeError('at must be a valid Date, or a time with its zone, such as 2026-01-31T12:00:00Z');
  return timeMs;
}

import { GraphQLError } from 'graphql';
import { type Clock, readProjectDate } from '../../base/clock.js';
import { deriveUuid } from '../../base/derived-uuid.js';
import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import { asObject } from '../../base/json.js';
import { WorkLimitError } from '../../records/model/errors.js';
import { describeMissingPermission } from '../../records/model/permissions.js';
import type { NewTask, NewTracking } from '../../records/query/tasks.js';
import type { DatabaseUser } from '../declaration.js';
import { checkTaskFilters } from '../filter-arguments.js';
import {
  callerLifetimeMs,
  findMissingPermission,
  hasUnguardedBypass,
  joinWithCaller,
  type KeptCaller,
} from '../tasks/kept-caller.js';
import { parseTaskArguments } from '../tasks/task-arguments.js';
import { findTaskKind, type TaskKind } from '../tasks/task-kind.js';
import { createTaskOwner } from '../tasks/task-owner.js';
import { copyAsJson } from '../values.js';
import { assertKnownKeys } from './inputs.js';
import { assertNoneWithheld } from './withheld-fields.js';

/** The key of the method of `db` that `enqueue` of api.ts calls. A symbol cannot collide with the name of a space. */
export const enqueueKey = Symbol.for('employee-gateway.enqueue');

/** The limits of one transaction. A page of `db.find` has as many rows, and the bytes fit into one tuple. */
const maxTasks = 200;
const maxArgumentBytes = 512 * 1024;

/** What code that can commit needs for the tasks with `as: 'caller'`. */
export interface CallerSource {
  /** Returns null in a task that has no caller. */
  readonly getCaller: () => KeptCaller | null;
  /** Returns the secret from which the ids of tracked tasks follow. All runs of one call get the same secret. */
  readonly getIdSeed: () => string;
  readonly clock: Clock;
}

/** Collects the tasks that one call of a project's function enqueues. */
export class EnqueuedTasks {
  readonly #user: DatabaseUser;
  readonly #source: CallerSource | undefined;
  readonly #tasks: NewTask[] = [];
  #argumentBytes = 0;
  #trackedCount = 0;
  #isFinished = false;

  constructor(user: DatabaseUser, source?: CallerSource) {
    this.#user = user;
    this.#source = source;
  }

  /**
   * Returns the id of a tracked task.
   * @throws TypeError for a mistake of the project's code, WorkLimitError at a limit, or FORBIDDEN
   */
  add(task: { readonly origin: object }, args: unknown = {}, options: unknown = {}): string | undefined {
    const { root, name } = this.#user;
    if (root === 'GetRoute')
      throw new TypeError(`${name} cannot enqueue a task in a GET or HEAD request: use POST`);
    if (root === 'Query' || root === 'Field' || this.#isFinished)
      throw new TypeError(
        `${name} cannot enqueue a task: only the function that writes can, before it returns`,
      );

    const kind = findEnqueueableKind(task.origin);
    assertKnownKeys(options, ['at'], 'option of enqueue');
    assertNoneWithheld(args, (argument) => Object.hasOwn(kind.args, argument));
    const argsJson = JSON.stringify(copyAsJson(args, `The arguments of ${kind.name}`));
    checkTaskFilters(kind, parseTaskArguments(argsJson, kind));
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
    const caller = kind.as === 'caller' ? this.#admitCaller(kind, dueAtMs) : null;
    const storedJson = caller === null ? argsJson : joinWithCaller(caller, argsJson);
    const tracking = caller !== null && kind.tracked === true ? this.#createTracking(caller) : undefined;
    warnOfUntrackedWork(this.#user, kind);
    // A user means the rows that exist now. With `at`, the user means those of that time.
    const isSelection = kind.as === 'caller' && dueAtMs === undefined;
    const start = isSelection && kind.each !== undefined ? { space: kind.each.space } : undefined;
    this.#tasks.push({
      kind: kind.name,
      argsJson: storedJson,
      hasEach,
      dueAtMs,
      start,
      tracking,
      maxQueued,
      maxQueuedBytes,
    });
    return tracking?.id;
  }

  #createTracking(caller: KeptCaller): NewTracking {
    const source = this.#source;
    if (source === undefined) throw new TypeError('A caller without a source');
    this.#trackedCount += 1;
    return {
      id: deriveUuid(`tracked ${source.getIdSeed()} ${this.#trackedCount}`),
      owner: createTaskOwner(caller),
      lifetimeMs: caller.expiresAt - readProjectDate(source.clock).getTime(),
    };
  }

  #admitCaller(kind: TaskKind, dueAtMs = 0): KeptCaller {
    const caller = this.#source?.getCaller() ?? null;
    if (caller === null)
      throw new TypeError(
        `${this.#user.name} has no caller, so it cannot enqueue ${kind.name}, which has as: 'caller'`,
      );
    if (dueAtMs >= caller.expiresAt) throw createLateTaskError(kind, caller);
    if (hasUnguardedBypass(caller, kind))
      throw new TypeError(
        `${kind.name} has rows, so the mutation or route that starts it must declare a permission; [] allows every client`,
      );

    const missing = findMissingPermission(caller, kind);
    if (missing === undefined) return caller;
    const { message, extensions } = describeMissingPermission(kind.name, missing);
    throw new GraphQLError(message, { extensions });
  }

  finish(): readonly NewTask[] {
    this.#isFinished = true;
    return this.#tasks;
  }
}

/** The time often comes from a client, which can choose an earlier one. */
function createLateTaskError({ name }: TaskKind, { expiresAt }: KeptCaller): Error {
  const hours = callerLifetimeMs / 3_600_000;
  const message = `${name} runs with its caller's rights, which last ${hours} hours: choose a time before ${new Date(expiresAt).toISOString()}`;
  const extensions = { code: 'LIMIT_EXCEEDED', limit: 'callerLifetimeMs', max: callerLifetimeMs };
  return new GraphQLError(message, { extensions });
}

/** Warns once if a tracked task leaves work to another task. Its caller is told that the work has ended while that task can still run. */
function warnOfUntrackedWork({ tracked, run, place, name }: DatabaseUser, kind: TaskKind): void {
  if (tracked !== true || !claimFirstOccurrence(run, `untracked work ${kind.name}`)) return;
  process.emitWarning(
    `${place}: ${name} is tracked, but its status and its cancellation do not cover ${kind.name}, which it enqueues. If the caller waits for that work, do it in ${name} itself`,
  );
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

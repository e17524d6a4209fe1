import { type Clock, readProjectDate, toProjectDate } from '../base/clock.js';
import { isObject } from '../base/json.js';
import { OperationError } from '../extensions/api.js';
import { createAbsentFieldGuard } from '../extensions/database/absent-fields.js';
import { addFormerProperties } from '../extensions/database/plain-rows.js';
import { createExpiredError, restoreCaller, splitStoredArguments } from '../extensions/tasks/kept-caller.js';
import { checkTaskFilters } from '../extensions/filter-arguments.js';
import { parseTaskArguments } from '../extensions/tasks/task-arguments.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { toPlainRow, toPlainValue } from '../extensions/values.js';
import { isNameOfSpace } from '../records/model/former-names.js';
import { readFormerValue } from '../records/model/logged-values.js';
import { parseRows, Row } from '../records/model/row.js';
import { findSpace, type Space } from '../records/model/space.js';
import type { ClaimedTask } from '../records/protocol/task-calls.js';
import type { Input } from '../records/query/inputs.js';
import type { AttemptContext } from './task-call.js';

/**
 * Returns the first argument for the function of a task: its arguments, its change, or the time of its schedule.
 * @throws TypeError if the stored task does not fit the present declaration, or OperationError if it has no input at all
 */
export function buildTaskInput({
  task,
  kind,
  spaces,
  clock,
}: Pick<AttemptContext, 'task' | 'kind' | 'spaces' | 'clock'>): Input {
  const { args, at, change } = task;
  const { on, times } = kind;
  // Either the task is older than the option `each`, or the leader is, and has left its input out.
  if (kind.each !== undefined) throw createOtherDeclarationError(kind);
  if (args !== undefined && on === undefined && times === undefined) return parseStoredArguments(args, kind);
  if (at !== undefined && times !== undefined) return { at: new Date(at).toISOString() };
  if (change !== undefined && on !== undefined && isNameOfSpace(change.space, on.space))
    return toPlainChange(change, findSpace(change.space, spaces), clock);

  if (args === undefined && at === undefined && change === undefined)
    throw new OperationError('NO_INPUT', 'This task has no rows to run with: cancel it');
  throw createOtherDeclarationError(kind);
}

export const createOtherDeclarationError = ({ name }: TaskKind): Error =>
  new TypeError(
    `This task was stored for another declaration of ${name}: go back to that one, or cancel the task`,
  );

/** @throws TypeError if the arguments do not fit the present declaration */
export function parseStoredArguments(json: string, kind: TaskKind): Input {
  try {
    const args = parseTaskArguments(splitStoredArguments(json).argsJson, kind, 'stored');
    checkTaskFilters(kind, args);
    return args;
  } catch (cause) {
    throw new TypeError(`This task was stored with other arguments than ${kind.name} declares now`, {
      cause,
    });
  }
}

/**
 * Returns the context with the caller of its task. A task keeps a stored caller even if its kind no longer asks for one.
 * @throws OperationError if the task must not run
 */
export function withStoredCaller(context: AttemptContext): AttemptContext {
  const { task, kind, spaces, clock } = context;
  // The caller has been told so by the clock of the nodes, which can be ahead of the gateway's.
  if (task.obstacle === 'expired') throw createExpiredError();
  const { caller: kept } = splitStoredArguments(task.each?.args ?? task.args ?? '');
  if (kept !== null) {
    const restored = restoreCaller(kept, { kind, spaces, nowMs: readProjectDate(clock).getTime() });
    return { ...context, caller: { kept, restored } };
  }
  if (kind.as !== 'caller') return context;
  throw new OperationError(
    'NO_CALLER',
    `This task was stored without a caller, which ${kind.name} needs now: cancel it`,
  );
}

/** A value that a release has made invalid stays as it was. No write can correct a past change, so an error would repeat in each attempt. */
function toFormerPlainRow(space: Space, row: Row): Input {
  const plain = toPlainRow(space, row);
  for (const field of space.fields) {
    const throwsWhenRead = Object.getOwnPropertyDescriptor(plain, field.graphqlName)?.get !== undefined;
    if (!throwsWhenRead && !isObject(Row.raw(row, field))) continue;

    const value = toPlainValue(readFormerValue(row, field));
    // An object stands for a value of another program that the node cannot send.
    if (!isObject(value)) Object.defineProperty(plain, field.graphqlName, { value, writable: true });
  }
  return plain;
}

function toPlainChange(change: NonNullable<ClaimedTask['change']>, space: Space, clock: Clock): Input {
  const guard = createAbsentFieldGuard(space);
  function toPlain(values: readonly unknown[] | null | undefined): Input | null {
    const [row] = values == null ? [] : parseRows(space, [values], change.columns);
    if (row === undefined) return null;
    // An erased value must neither throw because its field is required, nor appear as the default of its field.
    const shownRow = change.is_erased
      ? Row.without(
          space,
          row,
          space.fields.filter(({ isKey }) => !isKey),
        )
      : row;
    return guard(addFormerProperties(space, toFormerPlainRow(space, shownRow)));
  }
  const at = toProjectDate(new Date(change.at), clock).toISOString();
  const plain = { kind: change.kind, at, before: toPlain(change.before), after: toPlain(change.after) };
  return change.is_erased ? { ...plain, isErased: true } : plain;
}

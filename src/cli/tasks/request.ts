import { BadInputError, ConfigError } from '../../base/errors.js';
import { isObject, parseJson } from '../../base/json.js';
import type { TaskAction, TaskPosition } from '../../records/protocol/task-admin-calls.js';
import { maxPageSize, parseTaskCursor } from '../../tasks/admin/listing.js';
import { type TaskSelection, taskStates } from '../../tasks/admin/model.js';
import type { CommandArguments } from '../command-arguments.js';
import { parseListLimit } from '../history/limit.js';
import { parseOption } from '../option-values.js';

/** The task that `tasks run` starts. */
export interface TaskRun {
  readonly kind: string;
  readonly argsJson: string;
  /** True if its writes, and those of the tasks that it enqueues, cause no change tasks. */
  readonly skipsTasks: boolean;
}

/** What a command line of `employee-gateway tasks` asks for. */
export type TasksRequest =
  | { readonly action: 'count' | 'pause' | 'resume' }
  | ({ readonly action: 'run' } & TaskRun)
  | { readonly action: 'skip'; readonly kind: string }
  | {
      readonly action: 'list';
      readonly selection: TaskSelection;
      readonly limit: number;
      readonly after: TaskPosition | undefined;
    }
  | { readonly action: TaskAction; readonly ids: readonly string[] }
  | { readonly action: TaskAction; readonly selection: TaskSelection };

/** An option that an action would ignore is refused: `pause --kind mail` must not pause everything. */
const optionsByAction = {
  count: ['--json'],
  list: ['--kind', '--state', '--limit', '--after', '--json'],
  run: ['--args', '--skip-tasks'],
  retry: ['--kind', '--state'],
  cancel: ['--kind', '--state'],
  skip: ['--kind'],
  pause: [],
  resume: [],
} satisfies Record<TasksRequest['action'], readonly string[]>;

const isAction = (word: string): word is TasksRequest['action'] => Object.hasOwn(optionsByAction, word);
const createUsageError = (problem: string) => new ConfigError('Invalid arguments', [problem]);

/** @throws ConfigError */
export function parseTasksRequest(args: CommandArguments): TasksRequest {
  const [action = 'count', ...ids] = args.operands;
  if (!isAction(action))
    throw createUsageError(
      `${JSON.stringify(action)} is no action: use list, run, retry, cancel, skip, pause or resume`,
    );

  const allowedOptions = ['--environment-file', ...optionsByAction[action]];
  const otherOption = args.options.find(({ name }) => !allowedOptions.includes(name));
  if (otherOption !== undefined) {
    const problem = action === 'count' ? 'needs an action, such as list' : `is not for ${action}`;
    throw createUsageError(`${otherOption.name} ${problem}`);
  }
  for (const option of ['--kind', '--state', '--args']) {
    if (args.getValues(option).length > 1) throw createUsageError(`${option} can be given only once`);
  }

  try {
    if (action === 'retry' || action === 'cancel') return parseChange(action, ids, parseSelection(args));
    if (action === 'run') return parseRun(ids, args);
    if (ids.length > 0) throw createUsageError(`${action} takes no ids`);
    if (action === 'skip') return parseSkip(args);
    return action === 'list' ? { action, selection: parseSelection(args), ...parsePage(args) } : { action };
  } catch (error) {
    throw error instanceof BadInputError ? createUsageError(error.message) : error;
  }
}

function parseSelection(args: CommandArguments): TaskSelection {
  const state = parseOption(args, '--state', {
    parse: (text) => taskStates.find((known) => known === text),
    expected: 'waiting, running or failed',
  });
  return { kind: args.getValue('--kind'), state };
}

function parseRun([kind, ...others]: readonly string[], args: CommandArguments): TasksRequest {
  if (kind === undefined || others.length > 0) throw createUsageError('run needs the name of one task');
  const argsJson = args.getValue('--args') ?? '{}';
  const parsed = parseJson(argsJson);
  if (!isObject(parsed) || Array.isArray(parsed))
    throw createUsageError(`--args must be a JSON object, such as '{"month":"2027-01"}'`);
  return { action: 'run', kind, argsJson, skipsTasks: args.has('--skip-tasks') };
}

function parseSkip(args: CommandArguments): TasksRequest {
  const kind = args.getValue('--kind');
  if (kind === undefined) throw createUsageError('skip needs --kind');
  return { action: 'skip', kind };
}

function parsePage(args: CommandArguments) {
  const limit = parseListLimit(args);
  if (limit > maxPageSize) throw new BadInputError('--limit', `must be at most ${maxPageSize}`);
  const expected = 'the cursor that the previous page has printed';
  return { limit, after: parseOption(args, '--after', { parse: parseTaskCursor, expected }) };
}

function parseChange(action: TaskAction, ids: readonly string[], selection: TaskSelection): TasksRequest {
  const hasSelection = selection.kind !== undefined || selection.state !== undefined;
  const hasIds = ids.length > 0;
  if (hasIds === hasSelection) throw createUsageError(`${action} needs either ids, or --kind or --state`);
  if (action === 'retry' && selection.state === 'running')
    throw createUsageError('a running task cannot be retried: use --state failed or waiting');
  return hasIds ? { action, ids } : { action, selection };
}

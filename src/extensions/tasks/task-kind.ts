import { z } from 'zod';
import { getErrorMessage } from '../../base/errors.js';
import { findCanonicalTimeZone } from '../../base/time-zones.js';
import { memoize } from '../../base/memoize.js';
import { isNameOfSpace } from '../../records/model/former-names.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { QueueLimits } from '../../records/query/tasks.js';
import { parseDerivedOption } from '../database/derived-values.js';
import {
  buildChoiceSchema,
  buildFunctionSchema,
  buildShapeSchema,
  buildSpaceSchema,
  buildWritableSpaceSchema,
  type DatabaseUser,
  buildListedRowsSchema,
  bypassedFilterProblem,
  describeProblems,
  hasBypassedFilter,
  type Isolation,
  isolationLevels,
  type CodeSettings,
  decideCodeDefaults,
  listFilterShapes,
  type NamedCode,
  nameSchema,
  type ProjectFunction,
} from '../declaration.js';
import { CronTimes } from './cron.js';

/* Validates what a project declares with `task` and `schedule` of api.ts. Each declaration is a kind, of which many tasks can be stored. */

const changeKinds = ['ADDED', 'UPDATED', 'REMOVED'] as const;

export interface EachOption {
  readonly space: Space;
  readonly filter?: ProjectFunction | undefined;
  readonly derived: readonly SpaceField[];
  /** For how long a row is retried after an error of its own. */
  readonly retryForMs: number;
}

export interface TaskKind extends DatabaseUser, QueueLimits {
  readonly root: 'Task';
  /** An object that is unique to the declaration. */
  readonly origin: Error;
  readonly run: ProjectFunction;
  readonly isolation: Isolation;
  readonly timeoutMs: number;
  readonly concurrency: number;
  readonly retryForMs: number;
  /** Whose rules apply. Undefined acts like `task`, and is refused where that would bypass a caller's rules: missing-as.ts. */
  readonly as?: 'caller' | 'task' | undefined;
  /** False if updates leave the fields with `on_update` unchanged. */
  readonly touch: boolean;
  /** Runs when `each` has passed its last row. */
  readonly onDone?: ProjectFunction | undefined;
  /** Set if changes of a space make the tasks. */
  readonly on: { readonly space: Space; readonly kinds: readonly (typeof changeKinds)[number][] } | undefined;
  /** Set if the function runs for each row of a space. */
  readonly each: EachOption | undefined;
  /** Set if a schedule makes the tasks. */
  readonly times: CronTimes | undefined;
}

const hourMs = 3_600_000;
const defaults = {
  /** Enough for a slow web service. */
  timeoutMs: 30_000,
  /** Few enough for the rate limits of mail services. */
  concurrency: 10,
  /** Outlasts an outage over a weekend. */
  retryForMs: 72 * hourMs,
  maxQueued: 1_000_000,
};

const buildRangeSchema = (min: number, max: number) => {
  const message = `must be a whole number from ${min} to ${max}`;
  return z.int(message).min(min, message).max(max, message);
};

function buildSharedOptions(spaces: readonly Space[]) {
  return {
    writes: z
      .array(buildWritableSpaceSchema(spaces), 'must list the spaces that the task changes')
      .default([]),
    isolation: buildChoiceSchema(isolationLevels).optional(),
    readOwnWrites: z.boolean('must be true or false').optional(),
    touch: z.boolean('must be true or false').default(true),
    cost: z.int().nonnegative().optional(),
    timeoutMs: buildRangeSchema(1, hourMs).default(defaults.timeoutMs),
    concurrency: buildRangeSchema(1, 1_000).default(defaults.concurrency),
    retryForMs: z.int().nonnegative().optional(),
    maxQueued: z.int().positive().default(defaults.maxQueued),
    maxQueuedBytes: z.int().positive().optional(),
  };
}

/** The message for an unknown option lists the known ones. */
const buildOptionsSchema = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? `has no option ${issue.keys.join(', ')}: use ${Object.keys(shape).join(', ')}`
        : undefined,
  });

function buildEachSchema(spaces: readonly Space[]) {
  return buildOptionsSchema({
    space: buildSpaceSchema(spaces),
    filter: buildFunctionSchema('must be a function that returns a filter').optional(),
    derived: z.unknown().optional(),
  }).transform((each, { issues }) => {
    try {
      return { ...each, derived: parseDerivedOption(each.space, each.derived) };
    } catch (error) {
      issues.push({ code: 'custom', message: getErrorMessage(error), input: each.derived });
      return z.NEVER;
    }
  });
}

function bypassesOwnRows(options: {
  readonly each?: { readonly space: Space } | undefined;
  readonly rows?: { readonly all: readonly Space[] } | undefined;
}): boolean {
  const { each, rows } = options;
  return (
    each !== undefined && rows !== undefined && rows.all.some(({ name }) => isNameOfSpace(name, each.space))
  );
}

function buildTaskSchema(spaces: readonly Space[]) {
  const kinds = z.array(buildChoiceSchema(changeKinds)).min(1, 'must not be empty');
  const on = z.strictObject({
    space: buildSpaceSchema(spaces),
    kinds: kinds.default([...changeKinds]),
    derived: z
      .never('cannot be computed for past versions of a row: read the present values with get')
      .optional(),
  });
  const args = z.record(nameSchema, buildShapeSchema('input', spaces));
  return buildOptionsSchema({
    ...buildSharedOptions(spaces),
    args: args.optional(),
    on: on.optional(),
    each: buildEachSchema(spaces).optional(),
    as: buildChoiceSchema(['caller', 'task']).optional(),
    tracked: z.boolean('must be true or false').optional(),
    rows: buildListedRowsSchema(spaces).optional(),
    onDone: buildFunctionSchema('must be a function').optional(),
  })
    .refine((options) => options.rows === undefined || options.as === 'caller', {
      path: ['rows'],
      error: "needs as: 'caller': any other task bypasses all rules",
    })
    .refine((options) => options.tracked !== true || options.as === 'caller', {
      path: ['tracked'],
      error:
        "needs as: 'caller': the counts of any other task would reveal rows that are hidden from its caller",
    })
    .refine((options) => options.tracked !== true || !bypassesOwnRows(options), {
      path: ['tracked'],
      error:
        'cannot be combined with each.space in rows: the counts would reveal rows that are hidden from the caller',
    })
    .refine((options) => !hasBypassedFilter({ ...options, args: options.args ?? {} }), bypassedFilterProblem)
    .refine((options) => options.as !== 'caller' || options.on === undefined, {
      path: ['as'],
      error: 'cannot be caller with on: nobody enqueues a change task',
    })
    .refine(
      (options) =>
        options.as === 'caller' || listFilterShapes(Object.values(options.args ?? {})).length === 0,
      {
        path: ['as'],
        error:
          'must be caller with a t.filter, which would otherwise select rows that are hidden from its client',
      },
    )
    .refine((options) => options.onDone === undefined || options.each !== undefined, {
      path: ['onDone'],
      error: 'needs each',
    })
    .refine((options) => options.each === undefined || options.on === undefined, {
      path: ['each'],
      error: 'cannot be combined with on: let the change task enqueue a task with each',
    })
    .refine((options) => options.args === undefined || options.on === undefined, {
      path: ['args'],
      error: 'cannot be combined with on: such a task gets the change',
    })
    .transform((options) => ({ ...options, args: options.args ?? {}, on: options.on, times: undefined }));
}

const isTimeZone = (name: string): boolean => findCanonicalTimeZone(name) !== null;

function buildScheduleSchema(spaces: readonly Space[]) {
  const cronMessage = "must be a cron expression, such as '0 3 * * *'";
  const zone = z.string().refine(isTimeZone, 'must be the name of a time zone, such as Europe/Berlin');
  return buildOptionsSchema({
    ...buildSharedOptions(spaces),
    cron: z.string(cronMessage),
    timeZone: zone.default('UTC'),
  }).transform(({ cron, timeZone, ...options }, { issues }) => {
    try {
      return { ...options, args: {}, on: undefined, each: undefined, times: new CronTimes(cron, timeZone) };
    } catch (error) {
      const message = `${cronMessage}: ${getErrorMessage(error)}`;
      issues.push({ code: 'custom', path: ['cron'], message, input: cron });
      return z.NEVER;
    }
  });
}

const declarationSchemas = { Task: memoize(buildTaskSchema), Schedule: memoize(buildScheduleSchema) };

interface TaskProject extends CodeSettings {
  readonly spaces: readonly Space[];
  readonly isChangeLogOff?: boolean | undefined;
}

/** Returns why the changes of a space can make no tasks, or null. The nodes know further reasons: src/tasks/admin/unrecorded.ts. */
function explainUnrecorded({ name, isSync }: Space, { isChangeLogOff }: TaskProject): string | null {
  if (isChangeLogOff === true) return 'needs the change log: remove "changes: false" from config.yaml';
  if (isSync) return null;
  return `needs the change log, which lacks asynchronous spaces: make ${name} synchronous, or enqueue the task in a custom mutation`;
}

/** The code of a project names a task by the object that `task` has returned. */
const kindsByOrigin = new WeakMap<object, TaskKind>();

/** Returns undefined for a task that no file exports. */
export const findTaskKind = (origin: object): TaskKind | undefined => kindsByOrigin.get(origin);

/** Validates what `task` or `schedule` has returned. Returns the kind, or a message for each problem. */
export function parseTaskKind(
  given: NamedCode & { readonly root: 'Task' | 'Schedule'; readonly origin: Error },
  project: TaskProject,
): TaskKind | string[] {
  const { root, name, place, origin } = given;
  if (project.isSelectOnly === true)
    return [`${place}: ${name}: tasks are stored by the role roles.records, which the nodes lack`];

  const declaration = declarationSchemas[root](project.spaces);
  const schema = z.object({ name: nameSchema, declaration, run: buildFunctionSchema('must be a function') });
  const { data, error } = schema.safeParse(given);
  if (error !== undefined) return describeProblems(error, given);

  const options = data.declaration;
  const recordingProblem = options.on === undefined ? null : explainUnrecorded(options.on.space, project);
  if (recordingProblem !== null) return [`${place}: ${name}: on ${recordingProblem}`];

  const { each, retryForMs = defaults.retryForMs } = options;
  const codeDefaults = decideCodeDefaults(project);
  const kind: TaskKind = {
    ...options,
    each: each && { ...each, retryForMs: options.retryForMs ?? 0 },
    // With `each`, the option is about single rows, and must not let a failover stop all the others.
    retryForMs: each ? Math.max(retryForMs, defaults.retryForMs) : retryForMs,
    root: 'Task',
    name,
    place,
    origin,
    run: data.run,
    rows: 'as' in options && options.as === 'caller' ? (options.rows ?? 'visible') : 'all',
    // Without writes, a conflict would protect nothing, and only repeat the outside effects.
    isolation: options.isolation ?? (options.writes.length > 0 ? codeDefaults.isolation : 'none'),
    readOwnWrites: options.readOwnWrites ?? codeDefaults.readOwnWrites,
    maxQueuedBytes: options.maxQueuedBytes,
    writes: [...new Set(options.writes)],
  };
  kindsByOrigin.set(origin, kind);
  return kind;
}

/** Stored tasks know only their name, so each name must belong to one function, and each function must have one name. */
export function findTaskConflicts(kinds: readonly TaskKind[]): string[] {
  return kinds.flatMap((kind, index) => {
    const earlier = kinds
      .slice(0, index)
      .find(({ name, origin }) => name === kind.name || origin === kind.origin);
    if (earlier === undefined) return [];
    return earlier.name === kind.name
      ? [`${kind.place}: ${kind.name} is also a task of ${earlier.place}: rename one`]
      : [
          `${kind.place}: the task ${earlier.name} is also exported as ${kind.name}: export it under one name`,
        ];
  });
}

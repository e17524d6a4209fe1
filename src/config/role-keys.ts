import { isolationLevels } from '../extensions/declaration.js';
import {
  type KeyDefinition,
  type KeyDefinitions,
  oneOf,
  shapes,
} from '../records/declaration/key-definition.js';

/** The default of `idempotency_ttl` in storage/outcomes.lua, in seconds. */
export const defaultIdempotencyTtl = 600;

/** The settings of `roles.records`. */
export const roleKeys = {
  access: {
    type: 'any',
    shape: shapes.optionalMap,
    description:
      'The [permissions](security.md#permissions) of visitors, of all signed-in users, and of roles.',
  },
  changes: {
    type: 'any',
    shape: shapes.booleanOrMap,
    default: '`true`',
    description:
      'The limits of the [change log](changes.md). `false` turns off the log, which subscriptions, live queries, history and change tasks need.',
  },
  idempotency_max_records: {
    type: 'number',
    shape: shapes.positiveInteger,
    default: '`500000`',
    description: 'How many [results of mutations](limits.md#writes) the nodes store for retries.',
  },
  idempotency_ttl: {
    type: 'number',
    shape: shapes.positiveInteger,
    default: `\`${defaultIdempotencyTtl}\``,
    description: 'For how many seconds a [retry](writes.md#retries) of a mutation is recognized.',
  },
  isolation: {
    type: 'string',
    shape: oneOf(isolationLevels),
    default: '`serializable`',
    description:
      'The [isolation](own-operations.md#isolation) of custom mutations, routes and tasks that do not declare their own.',
  },
  rebuild_min_rows: {
    type: 'number',
    shape: shapes.positiveInteger,
    default: '`20000`',
    description:
      'From how many rows on a space is [rebuilt](releases.md#large-spaces) for a new index, instead of pausing its writes.',
  },
  removed_spaces: {
    type: 'list',
    shape: shapes.spaceNames,
    description: 'Former spaces that a [release](releases.md#drop-a-space) drops with all their rows.',
  },
  spaces: {
    type: 'any',
    shape: shapes.map,
    description: 'The [spaces](spaces.md) (tables) by name.',
  },
} satisfies KeyDefinitions;

/** The keys of `changes`. Messages name the `unit`. */
export const changeLogKeys = {
  max_bytes: {
    unit: 'bytes',
    type: 'number',
    shape: shapes.positiveInteger,
    default: '1/16 of `memtx.memory`',
    description: 'The size of the change log, in bytes.',
  },
  max_rows: {
    unit: 'rows',
    type: 'number',
    shape: shapes.positiveInteger,
    default: '`200000`',
    description: 'How many changes the log keeps, for all spaces together.',
  },
  ttl: {
    unit: 'seconds',
    type: 'number',
    shape: shapes.positiveInteger,
    default: '`86400` (one day)',
    description: 'For how many seconds the log keeps a change.',
  },
} satisfies Record<string, KeyDefinition & { unit: string }>;

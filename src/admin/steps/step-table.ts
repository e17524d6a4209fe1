import { z } from 'zod';
import type { CompiledDeclaration } from '../../records/declaration/compile.js';
import type { Id } from '../../records/model/ids.js';
import type { Announced } from '../../records/protocol/announcements.js';
import type { StepFinding } from '../../records/protocol/writes.js';
import type { ArchiveGap } from '../../tarantool/archive-status.js';
import { parseAs } from '../../tarantool/node-status.js';
import {
  archivedShardSchema,
  archiveMarkSchema,
  leaderSnapshotSchema,
  registeredMemberSchema,
  releaseProgressSchema,
  shardPlanSchema,
  storedSourceSchema,
  undoRejectionSchema,
  valuePageSchema,
  walPositionSchema,
  type WalPosition,
} from './step-results.js';

/*
 * A step is a Lua function that a command such as `release` or `backup` runs on a node. Its name is `module.function`, with a module
 * of the Lua folder records/operator. test/cluster/admin/step-protocol.test.ts compares this table with those modules.
 */

interface BackupRequest {
  /** Identifies one run of the command `backup`. */
  readonly id: string;
}

interface ValuePageRequest {
  /** The name of the space in Tarantool. */
  readonly space: string;
  /** The position of the field in a stored row, from 1. */
  readonly position: number;
  /** The declared type: `string` or `varbinary`. */
  readonly type: string;
  /** `next` of the previous page. */
  readonly after: string | undefined;
}

interface ErasureRequest {
  /** Identifies the declaration from which the name in `space` is taken. A rename changes that name. */
  readonly hash: string | undefined;
  readonly space: string;
  readonly ids: readonly Id[];
  /** Ids that another row has by now. Their later changes stay. */
  readonly reused_ids?: readonly { readonly id: Id; readonly until_ms: number }[];
}

interface UndoRequest {
  /** Identifies the declaration from which the names of the spaces in `rows` are taken. */
  readonly hash: string | undefined;
  readonly rows: readonly {
    readonly space: string;
    /** The number in the change log of the oldest change to undo. Null if another shard has that change. */
    readonly first: number | null;
    /** The number of the newest change of the row. */
    readonly last: number;
    /** The number of the newest undone change of a unique key. */
    readonly last_of_key: number;
    /** For each field that gets a former value, the number of the change that has replaced that value. */
    readonly sources: Readonly<Record<string, number>>;
    /** `first` and `sources` of an earlier commit of the same undo, which has written this row. */
    readonly applied?:
      { readonly first: number; readonly sources: Readonly<Record<string, number>> } | undefined;
    /** What other shards know about the keys and references of the row. Undefined without sharding. */
    readonly finding: StepFinding | undefined;
  }[];
  /** For each row, the number of its group, which is applied whole or not at all. Empty if each row stands alone. */
  readonly groups?: readonly number[];
  /** As for the write of a gateway. */
  readonly announced?: Announced | undefined;
  /** True to roll back. */
  readonly is_trial?: boolean;
  readonly skips_tasks?: boolean;
}

/** Declares the type of an argument. Only the compiler checks it. */
const takes = <Argument>() => z.custom<[argument: Argument]>();
const takesNothing = z.custom<[]>();

/** The result of a step that only reports its success. */
const success = z.literal(true);

export interface PlanRequest {
  readonly declaration: CompiledDeclaration;
  /** The digest of the declaration that has the spaces which `declaration` omits. */
  readonly running_digest?: string;
  readonly tests_all: boolean;
  readonly settings: { rebuild_min_rows?: number | undefined; memtx_memory?: number | undefined };
}

export interface UpgradeRequest {
  readonly declarations: readonly CompiledDeclaration[];
  /** Absent if this version refuses the last declaration. The nodes then serve nothing until a release. */
  readonly current_hash?: string | undefined;
}

/** All steps, each with the type of its argument and the parser of its result. */
export const stepTable = {
  /** Returns null if the leader does not serve `running_digest`. Omitted spaces have no layout if they are stored as declared. */
  'release.plan': { arguments: takes<PlanRequest>(), result: shardPlanSchema.nullable() },
  /** Returns a page of the stored values of one field. */
  'release.read_values': { arguments: takes<ValuePageRequest>(), result: valuePageSchema },
  /** Makes a declaration the current one of the shard. */
  'release.store': { arguments: takes<CompiledDeclaration>(), result: success },
  'release.reload': { arguments: takesNothing, result: success },
  'release.progress': { arguments: takesNothing, result: releaseProgressSchema },
  'release.announce': {
    arguments: takes<{ id: string; hash: string; variant?: string | undefined }>(),
    result: success,
  },
  /** Returns null if the leader does not run this variant. */
  'release.retire_others': {
    arguments: takes<{ variant: string | undefined; in_use: readonly string[] }>(),
    result: z
      .object({
        silent_gateways: z.array(z.object({ host: z.string(), hash: z.string(), is_refused: z.boolean() })),
        position: walPositionSchema,
      })
      .nullable(),
  },
  'release.wait_for_schema': { arguments: takesNothing, result: walPositionSchema },
  'release.wait_for_position': { arguments: takes<WalPosition>(), result: z.null() },

  /** Returns the stored declarations, oldest first; or none if they need no upgrade. */
  'upgrade.read': { arguments: takesNothing, result: z.array(storedSourceSchema) },
  /** Returns the stored declarations, oldest first. */
  'upgrade.read_all': { arguments: takesNothing, result: z.array(storedSourceSchema) },
  'upgrade.store': { arguments: takes<UpgradeRequest>(), result: success },

  'members.list': { arguments: takesNothing, result: z.array(registeredMemberSchema) },
  /** Takes the UUID of the member. */
  'members.expel': { arguments: takes<string>(), result: success },

  'backup.begin': { arguments: takes<BackupRequest>(), result: success },
  'backup.renew': { arguments: takes<BackupRequest>(), result: z.null() },
  'backup.finish': { arguments: takes<BackupRequest>(), result: z.null() },

  // `backup.begin` takes a lease on the node, and `backup.renew` extends it. The next four steps return null if that lease has ended,
  // or if the node has lost the leadership.
  'backup.wait_for_moves': { arguments: takes<BackupRequest>(), result: success.nullable() },
  'backup.snapshot': { arguments: takes<BackupRequest>(), result: leaderSnapshotSchema.nullable() },
  'backup.release_buckets': { arguments: takes<BackupRequest>(), result: success.nullable() },
  /** Returns a chunk of a file in Base64url, which is empty at the end of the file. */
  'backup.read': {
    arguments: takes<BackupRequest & { name: string; offset: number }>(),
    result: z.string().nullable(),
  },

  // The times of `archive` are microseconds since 1970.
  'archive.identify': { arguments: takesNothing, result: archivedShardSchema },
  /** Returns null if the node has other data. */
  'archive.mark': {
    arguments: takes<{ dataId: string; archivedUntil: number | undefined; gap?: ArchiveGap | undefined }>(),
    result: archiveMarkSchema.nullable(),
  },
  'archive.retire': { arguments: takesNothing, result: success },

  /** Returns the buckets of the shard, as ranges such as `1-1500,1502`. */
  'erasure.buckets': { arguments: takesNothing, result: z.string() },
  /** Returns the parts of the id of each row of `referrer.space` that has a copy which refers to one of the rows. */
  'erasure.find_referrers': {
    arguments: takes<ErasureRequest & { referrer: { space: string; field: string } }>(),
    result: z.array(z.array(z.string())),
  },
  /** Returns the number of the logged changes that have lost a reference to one of the rows. */
  'erasure.erase_references': {
    arguments: takes<ErasureRequest & { referrer: { space: string; field: string } }>(),
    result: z.number(),
  },
  /** Returns the numbers of erased changes, of erased results that were stored for idempotency keys, and of tasks that had the rows. */
  'erasure.erase': {
    arguments: takes<ErasureRequest>(),
    result: z.object({ changes: z.number(), results: z.number(), tasks: z.number() }),
  },

  /** Returns an entry for each row of the request: null if the row is restored. */
  'undo.check': {
    arguments: takes<UndoRequest>(),
    result: z.array(
      z.object({ rejection: undoRejectionSchema.optional(), is_due: z.boolean().default(false) }),
    ),
  },
  'undo.apply': { arguments: takes<UndoRequest>(), result: z.array(undoRejectionSchema.nullable()) },
};

export type NodeStepName = keyof typeof stepTable;

/** The argument of a step as a list for a rest parameter: empty if the step takes nothing. */
export type NodeStepArguments<Name extends NodeStepName> = z.output<(typeof stepTable)[Name]['arguments']>;
export type NodeStepResult<Name extends NodeStepName> = z.output<(typeof stepTable)[Name]['result']>;

/** `stepTable` under a mapped type. Only with this type can the compiler infer the result of `parsers[step]` for a generic `Name`. */
const parsers: { [Name in NodeStepName]: { result: z.ZodType<NodeStepResult<Name>> } } = stepTable;

/** @throws TypeError if the result does not have the form that the table states */
export function parseStepResult<Name extends NodeStepName>(
  step: Name,
  result: unknown,
): NodeStepResult<Name> {
  return parseAs(parsers[step].result, result, `a result of ${step}`);
}

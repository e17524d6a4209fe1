import { z } from 'zod';
import { type RebuildProgress, rebuildProgressSchema } from './rebuild-progress.js';
import { orNull, parseAs } from './node-status.js';

/** The configuration of one node: the result of the Lua function `records.diagnosis`. */
export interface NodeDiagnosis {
  /** The time on the node's clock, in milliseconds since 1970. */
  readonly wallTimeMs: number;
  readonly clock?: ClockReport | undefined;
  /** The Tarantool user of this connection. */
  readonly user: string;
  /** The privileges of this user, including those of its roles. */
  readonly rights: readonly PrivilegeGrant[];
  /** Privileges of the role `public` that are too wide. Nodes do not revoke them, because other applications can need them. */
  readonly publicRights: readonly PrivilegeGrant[];
  /** The existing spaces of the application. */
  readonly spaces: readonly { readonly name: string; readonly isSynchronous: boolean }[];
  readonly schema: {
    /** The schema version of the node's code. */
    readonly version: number;
    /** The schema version of the node's data; null before the first migration. */
    readonly stored: number | null;
    /** The differences between the spaces in config.yaml and the existing spaces. Only the leader reports them. */
    readonly problems: readonly string[];
  };
  /** The existing spaces that generate no ids, each with the Lua statement that attaches a sequence. */
  readonly missingSequences?: readonly { readonly space: string; readonly statement: string }[] | undefined;
  /** Why vshard, Tarantool's sharding module, would lose rows when it moves them between shards. Absent if it would not. */
  readonly shardingConflict?: string | undefined;
  /** An entry for each space with `expires`. Only a leader reports them. */
  readonly expiry?: readonly ExpiryReport[] | undefined;
  /** Only a leader reports it, while it rebuilds a space. */
  readonly rebuild?: RebuildProgress | undefined;
  /** The constraints whose indexes are not built. Only a leader reports them. */
  readonly pendingConstraints?: readonly PendingConstraint[] | undefined;
  /** Tarantool's `election_fencing_mode`; null if the node does not report it. */
  readonly fencing: string | null;
  /** The number of nodes that confirm a write; null if this version of Tarantool does not report it. */
  readonly quorum: number | null;
  readonly replicationTimeoutSeconds: number;
  readonly electionTimeoutSeconds: number;
  /** Tarantool's `net_msg_max`: the number of requests that the node processes at a time. */
  readonly netMsgMax: number;
  /** The version of Tarantool, if the node replaces a private method of its `config`, and no test has run with that version. */
  readonly untestedConfigVersion?: string | undefined;
  /** Tarantool's `wal_mode`. */
  readonly walMode?: string | undefined;
  /** True if Tarantool 3 has started without `internal/config/extras.lua`. */
  readonly lacksStartHook?: boolean | undefined;
  /** True if Tarantool is newer than its system spaces. */
  readonly needsSchemaUpgrade?: boolean | undefined;
}

/** Whether a node trusts the clock of its host. */
export interface ClockReport {
  /** What the node adds to that clock. */
  readonly correctionSeconds: number;
  /** True if the node has started long after its last write, and nothing has confirmed its clock yet. */
  readonly isInDoubt: boolean;
  /** Both in seconds. */
  readonly lastStep?: { readonly seconds: number; readonly age: number } | undefined;
}

/** A unique key or a reference that cannot be checked yet. Writes that could break it wait. */
export interface PendingConstraint {
  /** Such as `the unique key code of books`. */
  readonly name: string;
  /** True if the leader has given up the index until the next release. */
  readonly hasStopped: boolean;
}

/** What keeps the expired rows of one space from being removed. */
export interface ExpiryReport {
  readonly space: string;
  /** Why no row is removed now. */
  readonly hindrance?: string | undefined;
  /** The rows that cannot be removed, as a text such as `rows 7 and 9`. */
  readonly refused?: { readonly rows: string; readonly firstReason: string } | undefined;
}

/** Privileges on one object of Tarantool. */
export interface PrivilegeGrant {
  /** A list with commas, such as `read,execute`. */
  readonly privileges: string;
  /** The type of the object, such as `function` or `space`. */
  readonly object: string;
  /** The name of the object; empty for the type `universe`. */
  readonly name: string;
}

/** A declaration has up to 5,000 fields. A list can have a few entries for each space or field. */
const maxListLength = 50_000;

const shortString = z.string().max(500);
const nonNegative = z.number().min(0);

const grantSchema = z.object({ privileges: shortString, object: shortString, name: shortString });

const spaceSchema = z
  .object({ name: shortString, is_synchronous: z.boolean() })
  .transform(({ name, is_synchronous }) => ({ name, isSynchronous: is_synchronous }));

const refusedRowsSchema = z
  .object({ rows: z.string(), first_reason: z.string() })
  .transform(({ rows, first_reason }) => ({ rows, firstReason: first_reason }));
const expirySchema = z.object({
  space: shortString,
  hindrance: z.string().optional(),
  refused: refusedRowsSchema.optional(),
});

const pendingConstraintSchema = z
  .object({ name: z.string(), has_stopped: z.boolean() })
  .transform(({ name, has_stopped }) => ({ name, hasStopped: has_stopped }));

const clockSchema = z
  .object({
    correction: z.number(),
    is_in_doubt: z.boolean(),
    last_step: z.object({ seconds: z.number(), age: z.number() }).optional(),
  })
  .transform(({ correction, is_in_doubt, last_step }) => ({
    correctionSeconds: correction,
    isInDoubt: is_in_doubt,
    lastStep: last_step,
  }));

/** Validates the reply, and converts its snake_case names. */
const diagnosisSchema = z
  .object({
    time: z.number().min(0),
    clock: clockSchema.optional(),
    user: shortString,
    rights: z.array(grantSchema).max(maxListLength),
    public_rights: z.array(grantSchema).max(maxListLength).default([]),
    spaces: z.array(spaceSchema).max(maxListLength),
    schema: z.object({
      version: nonNegative,
      stored: orNull(nonNegative),
      problems: z.array(shortString).max(maxListLength).default([]),
    }),
    missing_sequences: z
      .array(z.object({ space: shortString, statement: z.string() }))
      .max(maxListLength)
      .optional(),
    sharding_conflict: shortString.optional(),
    expiry: z.array(expirySchema).optional(),
    rebuild: rebuildProgressSchema.optional(),
    pending_constraints: z.array(pendingConstraintSchema).optional(),
    fencing: orNull(shortString),
    quorum: orNull(nonNegative),
    replication_timeout: nonNegative,
    election_timeout: nonNegative,
    net_msg_max: nonNegative,
    untested_config_version: shortString.optional(),
    wal_mode: shortString.optional(),
    lacks_start_hook: z.boolean().optional(),
    needs_schema_upgrade: z.boolean().optional(),
  })
  .transform(
    ({
      time,
      public_rights,
      missing_sequences,
      sharding_conflict,
      pending_constraints,
      replication_timeout,
      election_timeout,
      net_msg_max,
      untested_config_version,
      wal_mode,
      lacks_start_hook,
      needs_schema_upgrade,
      ...otherFields
    }): NodeDiagnosis => ({
      ...otherFields,
      publicRights: public_rights,
      missingSequences: missing_sequences,
      shardingConflict: sharding_conflict,
      pendingConstraints: pending_constraints,
      wallTimeMs: time * 1000,
      replicationTimeoutSeconds: replication_timeout,
      electionTimeoutSeconds: election_timeout,
      netMsgMax: net_msg_max,
      untestedConfigVersion: untested_config_version,
      walMode: wal_mode,
      lacksStartHook: lacks_start_hook,
      needsSchemaUpgrade: needs_schema_upgrade,
    }),
  );

/** Parses the reply of `records.diagnosis`. Throws an error that names every missing or invalid field. */
export const parseNodeDiagnosis = (reply: unknown): NodeDiagnosis =>
  parseAs(diagnosisSchema, reply, "a node's diagnosis");

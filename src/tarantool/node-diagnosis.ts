import { z } from 'zod';
import { orNull, parseAs } from './node-status.js';

/** The configuration of one node: the result of the Lua function `records.diagnosis`. */
export interface NodeDiagnosis {
  /** Since 1970. */
  readonly wallTimeMs: number;
  /** The Tarantool user of this connection. */
  readonly user: string;
  /** The privileges of this user, including those of its roles. */
  readonly rights: readonly Right[];
  /** Rights of the role `public` that are too wide. Nodes do not revoke them, because other applications can need them. */
  readonly publicRights: readonly Right[];
  /** The existing spaces of the application. */
  readonly spaces: readonly { readonly name: string; readonly isSynchronous: boolean }[];
  /** The schema version of the node's code, and the one of its data; null before the first migration. */
  readonly schema: {
    readonly version: number;
    readonly stored: number | null;
    /** Where declared and existing spaces differ; only the leader knows. */
    readonly problems: readonly string[];
  };
  /** Why vshard would lose rows if a bucket moved. */
  readonly shardingConflict?: string | undefined;
  /** Tarantool's `election_fencing_mode`. */
  readonly fencing: string | null;
  /** The number of nodes that confirm a write; null if the engine does not report it. */
  readonly quorum: number | null;
  readonly replicationTimeoutSeconds: number;
  readonly electionTimeoutSeconds: number;
  readonly netMsgMax: number;
  /** Absent from older nodes. */
  readonly walMode?: string | undefined;
}

/** Such as `execute` on the `function` `records.get`; the name is empty for the `universe`. */
export interface Right {
  readonly privileges: string;
  readonly object: string;
  readonly name: string;
}

const text = z.string().max(500);
const count = z.number().min(0);

const right = z.object({ privileges: text, object: text, name: text });

const nodeDiagnosis = z
  .object({
    time: z.number().min(0),
    user: text,
    rights: z.array(right).max(1_000),
    public_rights: z.array(right).max(1_000).default([]),
    spaces: z
      .array(
        z
          .object({ name: text, is_synchronous: z.boolean() })
          .transform(({ name, is_synchronous }) => ({ name, isSynchronous: is_synchronous })),
      )
      .max(100),
    schema: z.object({
      version: count,
      stored: orNull(count),
      problems: z.array(text).max(1_000).default([]),
    }),
    sharding_conflict: text.optional(),
    fencing: orNull(text),
    quorum: orNull(count),
    replication_timeout: count,
    election_timeout: count,
    net_msg_max: count,
    wal_mode: text.optional(),
  })
  .transform(
    ({
      time,
      public_rights,
      sharding_conflict,
      replication_timeout,
      election_timeout,
      net_msg_max,
      wal_mode,
      ...same
    }): NodeDiagnosis => ({
      ...same,
      publicRights: public_rights,
      shardingConflict: sharding_conflict,
      wallTimeMs: time * 1000,
      replicationTimeoutSeconds: replication_timeout,
      electionTimeoutSeconds: election_timeout,
      netMsgMax: net_msg_max,
      walMode: wal_mode,
    }),
  );

/** Throws an error that names every missing or invalid field. */
export const parseNodeDiagnosis = (reply: unknown): NodeDiagnosis =>
  parseAs(nodeDiagnosis, reply, "a node's diagnosis");

/** The GraphQL types that describe a replica set: its nodes, their replication, and its share of the sharded data. */
import 'reflect-metadata';
import { GraphQLDateTime } from 'graphql-scalars';
import { Field, Float, Int, ObjectType, registerEnumType } from 'type-graphql';
import type { ArchiveStatus } from '../tarantool/archive-status.js';
import type { ClusterNodeHealth } from './health.type.js';

export const NodeRole = {
  LEADER: 'LEADER',
  FOLLOWER: 'FOLLOWER',
  CANDIDATE: 'CANDIDATE',
  UNREACHABLE: 'UNREACHABLE',
} as const;
export type NodeRole = keyof typeof NodeRole;
registerEnumType(NodeRole, {
  name: 'NodeRole',
  valuesConfig: {
    LEADER: { description: 'Won an election. `writable` tells whether it accepts writes.' },
    FOLLOWER: { description: 'Replicates from the leader, or waits for an election.' },
    CANDIDATE: { description: 'Has started an election to become the leader.' },
    UNREACHABLE: { description: 'Does not respond to the gateway.' },
  },
});

@ObjectType({ simpleResolvers: true, description: 'One direction of replication between two nodes.' })
export class ReplicationStream {
  @Field(() => String, {
    description:
      'The status that Tarantool reports. `follow` is healthy; `disconnected` and `stopped` are failures.',
  })
  readonly status!: string;

  @Field(() => Float, { nullable: true, description: 'How long the last transaction took to arrive.' })
  readonly lagSeconds!: number | null;

  @Field(() => Float, { nullable: true, description: 'Time since the last received message.' })
  readonly idleSeconds!: number | null;

  @Field(() => String, { nullable: true, description: 'The error message, if replication has failed.' })
  readonly message!: string | null;
}

@ObjectType({
  simpleResolvers: true,
  description: 'Replication between a node and one peer, as reported by the node.',
})
export class ReplicationLink {
  @Field(() => String, { description: 'Name of the peer.' })
  readonly peer!: string;

  @Field(() => ReplicationStream, { nullable: true, description: 'Replication from the peer to this node.' })
  readonly upstream!: ReplicationStream | null;

  @Field(() => ReplicationStream, { nullable: true, description: 'Replication from this node to the peer.' })
  readonly downstream!: ReplicationStream | null;
}

@ObjectType({
  simpleResolvers: true,
  description:
    'A Tarantool node. While it is unreachable, `term`, `lsn`, the versions and `declarationHash` keep their last known values.',
})
export class ClusterNode {
  @Field(() => String)
  readonly name!: string;

  @Field(() => String, { description: 'The address of the node, as `host:port`.' })
  readonly uri!: string;

  @Field(() => NodeRole)
  readonly role!: NodeRole;

  @Field(() => Boolean, { description: 'Whether the node responds to the gateway.' })
  readonly reachable!: boolean;

  @Field(() => String, {
    nullable: true,
    description:
      'The name of the node through which the gateway reaches this node (a detour). Null while the direct connection works.',
  })
  readonly via!: string | null;

  /** The node's report about its disk and CPU time, or null. The field has no decorator, because health.type.ts adds it to the schema. */
  readonly health!: ClusterNodeHealth | null;

  @Field(() => Boolean, {
    description: 'Whether the gateway sends writes to this node. True for at most one node.',
  })
  readonly writable!: boolean;

  @Field(() => String, {
    nullable: true,
    description: 'The reason that the node reports for being read-only.',
  })
  readonly readOnlyReason!: string | null;

  @Field(() => Int, {
    nullable: true,
    description: 'Election term of the node. Null if the node has never responded.',
  })
  readonly term!: number | null;

  @Field(() => Float, {
    nullable: true,
    description:
      'Log sequence number of the last write on this node. Not comparable between nodes. Null if unknown.',
  })
  readonly lsn!: number | null;

  @Field(() => String, {
    nullable: true,
    description: 'Version of Tarantool. Null if the node has never responded.',
  })
  readonly version!: string | null;

  @Field(() => String, {
    nullable: true,
    description:
      "Version of the gateway's Lua application on the node. Null if the node does not report a version.",
  })
  readonly packageVersion!: string | null;

  @Field(() => String, {
    nullable: true,
    description:
      'Hash of the declared spaces in the `config.yaml` that the node has loaded. Null if the node does not report a hash.',
  })
  readonly declarationHash!: string | null;

  @Field(() => Float, {
    nullable: true,
    description: 'Time since the node started. Null while it is unreachable.',
  })
  readonly uptimeSeconds!: number | null;

  @Field(() => GraphQLDateTime, {
    nullable: true,
    description: 'When the node last responded to the gateway.',
  })
  readonly lastSeenAt!: Date | null;

  @Field(() => [ReplicationLink], {
    description: 'Replication with each other node. Empty while this node is unreachable.',
  })
  readonly replication!: readonly ReplicationLink[];
}

@ObjectType({
  simpleResolvers: true,
  description: 'A part of a space declaration in `config.yaml` that the cluster cannot apply.',
})
export class DeclarationProblem {
  @Field(() => String, { description: 'Name of the space, as declared.' })
  readonly space!: string;

  @Field(() => String, { description: 'The entry in `config.yaml`, such as `spaces.<name>.fields[4]`.' })
  readonly path!: string;

  @Field(() => String, {
    description: 'What is wrong. If rows cause the problem, the message lists their ids.',
  })
  readonly message!: string;
}

@ObjectType({
  simpleResolvers: true,
  description:
    'The buckets of one shard. Rows move between shards in buckets, until `active` is near `target`.',
})
export class ShardBuckets {
  @Field(() => Int, { description: 'Buckets of the whole cluster: `sharding.bucket_count`.' })
  readonly total!: number;

  @Field(() => Int, { description: 'Buckets that this shard reads and writes.' })
  readonly active!: number;

  @Field(() => Int, { description: 'Buckets that this shard should have, by its weight.' })
  readonly target!: number;

  @Field(() => Int, {
    description: 'Buckets that are moving to another shard. Writes to these buckets wait.',
  })
  readonly sending!: number;

  @Field(() => Int, { description: 'Buckets that are moving to this shard.' })
  readonly receiving!: number;

  @Field(() => Int, {
    description: 'Buckets that have moved to another shard, but whose rows still use memory on this shard.',
  })
  readonly garbage!: number;

  @Field(() => Boolean, {
    description:
      'True for the home shard, which stores the spaces without a sharding key and cannot be removed.',
  })
  readonly isHome!: boolean;

  @Field(() => String, {
    nullable: true,
    description: 'What the shard must finish before buckets can move. Null if it is ready.',
  })
  readonly preparing!: string | null;
}

@ObjectType({ simpleResolvers: true, description: 'State of a replica set, as observed by the gateway.' })
export class Topology {
  @Field(() => String, { nullable: true, description: 'Name of the replica set. Null without sharding.' })
  readonly shard!: string | null;

  @Field(() => ShardBuckets, {
    nullable: true,
    description:
      'The bucket counts of this shard. Null without sharding, and while no reachable node reports the counts.',
  })
  readonly buckets!: ShardBuckets | null;

  @Field(() => Int, { description: 'Highest known election term. Never decreases.' })
  readonly term!: number;

  @Field(() => ClusterNode, {
    nullable: true,
    description: 'The node that accepts writes. Null if there is none.',
  })
  readonly leader!: ClusterNode | null;

  @Field(() => Boolean, { description: 'Whether a leader accepts writes now.' })
  readonly writable!: boolean;

  @Field(() => Int, { description: 'Number of nodes needed to elect a leader and to confirm a write.' })
  readonly quorum!: number;

  @Field(() => [ClusterNode])
  readonly nodes!: readonly ClusterNode[];

  @Field(() => [DeclarationProblem], {
    description: 'Declarations that the cluster cannot apply. Lists at most 20.',
  })
  readonly declarationProblems!: readonly DeclarationProblem[];

  /** The state of the continuous backup, or null. The field has no decorator, because archive.type.ts adds it to the schema. */
  readonly archive!: ArchiveStatus | null;

  @Field(() => GraphQLDateTime)
  readonly observedAt!: Date;
}

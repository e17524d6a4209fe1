/**
 * The GraphQL types for changes of leadership. On a detour, the gateway reaches the leader through a follower, because its direct
 * connection does not work.
 */
import { GraphQLDateTime } from 'graphql-scalars';
import { Extensions, Field, Int, ObjectType, registerEnumType } from 'type-graphql';
import type { CauseValue } from './cause.type.js';
import type { SicknessReasonValue } from './health.type.js';
import { ClusterNode, Topology } from './topology.type.js';

export const LeadershipChangeKind = { CURRENT: 'CURRENT', ELECTED: 'ELECTED', LOST: 'LOST' } as const;
export type LeadershipChangeKind = keyof typeof LeadershipChangeKind;
registerEnumType(LeadershipChangeKind, {
  name: 'LeadershipChangeKind',
  valuesConfig: {
    CURRENT: {
      description: 'The current state, not a change. Always the first event of a subscription.',
    },
    ELECTED: {
      description:
        'A leader is available and accepts writes. `isElection` tells whether the leader is newly elected.',
    },
    LOST: {
      description: 'The leader has become unavailable. Comes before each ELECTED that follows a failure.',
    },
  },
});

@ObjectType({ simpleResolvers: true, description: 'A change of leadership, or the current state.' })
export class LeadershipChange {
  @Field(() => String, {
    nullable: true,
    description: 'Name of the replica set, which has its own `sequence` and `term`. Null without sharding.',
  })
  readonly shard!: string | null;

  @Field(() => Int, {
    description:
      'Counts the changes that this gateway has observed, starting at 1. A CURRENT event has the number of the last change, or 0 if there was none. ' +
      'A gap means that events were dropped because the subscriber was slow.',
  })
  readonly sequence!: number;

  @Field(() => LeadershipChangeKind)
  readonly kind!: LeadershipChangeKind;

  @Field(() => Int, {
    description:
      'The election term: a number that increases with each election. For LOST: the term that `previousLeader` has led.',
  })
  readonly term!: number;

  @Field(() => ClusterNode, {
    nullable: true,
    description: 'The leader after this change, with its current state. Null if there is none.',
  })
  readonly leader!: ClusterNode | null;

  @Field(() => ClusterNode, {
    nullable: true,
    description: 'The leader before this change.',
  })
  readonly previousLeader!: ClusterNode | null;

  @Field(() => GraphQLDateTime, {
    description: 'When the gateway observed the change. For CURRENT: when the subscription started.',
  })
  readonly at!: Date;

  @Field(() => Int, {
    nullable: true,
    description:
      'Milliseconds without a leader, from when `previousLeader` stopped serving writes, which can be before LOST: for ELECTED, until this leader became available; for CURRENT, until now. ' +
      'Null for LOST, for CURRENT with a leader, and if the time is unknown.',
  })
  readonly leaderlessMs!: number | null;

  @Field(() => Int, {
    nullable: true,
    description:
      'For LOST: milliseconds before `at` in which `previousLeader` served no write. Otherwise null.',
  })
  readonly unnoticedMs!: number | null;

  @Field(() => Boolean, {
    description:
      'True for ELECTED with a new leader or term. False if the gateway has only reconnected to the same leader, ' +
      'or if only `via` has changed. False for LOST and CURRENT.',
  })
  readonly isElection!: boolean;

  @Field(() => String, {
    nullable: true,
    description:
      'The name of the node through which the gateway reaches `leader` after this change (a detour). Null if the connection is direct.',
  })
  readonly via!: string | null;

  /** Why `previousLeader` has stopped leading, or null. The field has no decorator, because cause.type.ts adds it to the schema. */
  readonly cause!: CauseValue | null;

  /** Why `previousLeader` has resigned, or null. The field has no decorator, because health.type.ts adds it to the schema. */
  readonly reason!: SicknessReasonValue | null;
}

/**
 * Makes the query cost limit count a list of shards as two items. A rough estimate is enough, because no client can make the list longer,
 * and the list is built without calling a node. `otherwise` is the length that is assumed for a list without a size argument.
 */
export const shardListCost = { items: { max: 2, otherwise: 2 } };

/** The number of leadership changes in a snapshot: ten failovers, each a loss and an election. */
export const snapshotHistoryLength = 20;

@ObjectType({ simpleResolvers: true, description: 'Topology and history of one gateway at one moment.' })
export class TopologySnapshot {
  @Field(() => Topology, { description: 'The first of `topologies`.' })
  readonly topology!: Topology;

  @Field(() => [Topology], { description: 'The topology of each shard, in the order of `config.yaml`.' })
  @Extensions({ cost: shardListCost })
  readonly topologies!: readonly Topology[];

  @Field(() => [LeadershipChange], {
    description: `The last ${snapshotHistoryLength} leadership changes of all shards, oldest first.`,
  })
  @Extensions({ cost: { items: { max: snapshotHistoryLength, otherwise: snapshotHistoryLength } } })
  readonly history!: readonly LeadershipChange[];

  @Field(() => GraphQLDateTime, {
    description:
      'When the snapshot was taken. All times in the snapshot come from the clock of this gateway.',
  })
  readonly at!: Date;
}

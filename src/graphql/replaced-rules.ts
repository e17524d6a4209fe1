import type { Space } from '../records/model/space.js';
import { replacedRulesSummary } from '../replicaset/errors.js';
import type { ReplicaSetView } from '../replicaset/view.js';
import { findLeaderStatus, type ObservedShards } from '../shards/observed-shards.js';
import { GraphQLHttpError } from './errors/http-error.js';

/*
 * The nodes refuse a gateway that has missed a release of rules or permissions: releases/refusals.lua. Such a gateway also refuses new
 * operations itself, because some need no node: a live query can join a cached result, and a custom operation need not read rows.
 */

/** The leader decides, because a follower can lag. While there is no leader, the last status of any node counts. */
function refuses(view: ReplicaSetView, variant: string): boolean {
  if (view.leader !== null) return findLeaderStatus(view)?.declaration?.refused === variant;
  return view.nodes.some(({ status }) => status?.declaration?.refused === variant);
}

/** True if the nodes refuse the declaration of these spaces. */
export function areRulesReplaced(shards: ObservedShards, spaces: readonly Space[]): boolean {
  const variant = spaces[0]?.declarationVariant;
  return variant !== undefined && shards.all.some(({ replicaSet }) => refuses(replicaSet.view, variant));
}

export const createReplacedRulesError = (): GraphQLHttpError =>
  new GraphQLHttpError(
    `${replacedRulesSummary}; this attempt was not applied`,
    { code: 'CLUSTER_UNAVAILABLE', retryable: true },
    { status: 503, headers: { 'retry-after': '1' } },
  );

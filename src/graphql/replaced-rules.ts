import type { Space } from '../records/model/space.js';
import { replacedRulesSummary } from '../replicaset/errors.js';
import type { ObservedShards } from '../shards/observed-shards.js';
import { GraphQLHttpError } from './errors/http-error.js';

/*
 * The nodes refuse a gateway that has missed a release of rules or permissions: releases/refusals.lua. Such a gateway also refuses new
 * operations itself, because some need no node: a live query can join a cached result, and a custom operation need not read rows.
 */

/** True if the nodes refuse the declaration of these spaces. */
export function areRulesReplaced(shards: ObservedShards, spaces: readonly Space[]): boolean {
  const variant = spaces[0]?.declarationVariant;
  return variant !== undefined && shards.all.some(({ replicaSet }) => replicaSet.refusedVariant === variant);
}

export const createReplacedRulesError = (): GraphQLHttpError =>
  new GraphQLHttpError(
    `${replacedRulesSummary}; this attempt was not applied`,
    { code: 'CLUSTER_UNAVAILABLE', retryable: true },
    { status: 503, headers: { 'retry-after': '1' } },
  );

import { sortDistinct } from '../../base/sort-distinct.js';
import { noCodeDigest } from '../../extensions/load.js';
import type { GatewayCode, NodeStatus } from '../../tarantool/node-status.js';

/* Compares the custom code that the gateways run. Each gateway sends a digest of its code to the nodes: releases/gateway_code.lua. */

/** Returns the gateways that poll any of these nodes. A gateway occurs once for each node. */
export const listGatewayCode = (statuses: readonly NodeStatus[]): readonly GatewayCode[] =>
  statuses.flatMap(({ declaration }) => declaration?.gatewayCode ?? []);

export const listHosts = (gateways: readonly GatewayCode[]): readonly string[] =>
  sortDistinct(gateways.flatMap(({ hosts }) => hosts));

/** Returns a phrase such as `3f9a on 10.0.0.1, 10.0.0.2` for each digest, sorted. */
export function describeCodeVersions(gateways: readonly GatewayCode[]): readonly string[] {
  const groups = [...Map.groupBy(gateways, ({ code }) => code)];
  return groups.map(([code, members]) => `${code} on ${listHosts(members).join(', ')}`).toSorted();
}

/**
 * Returns the gateways that do not run the released code. A command can have only config.yaml, as on the host of a node. Then the
 * released code is unknown, and the gateways must only agree with each other.
 */
export function findOtherCode(
  gateways: readonly GatewayCode[],
  releasedCode: string,
): readonly GatewayCode[] {
  if (releasedCode !== noCodeDigest) return gateways.filter(({ code }) => code !== releasedCode);
  return new Set(gateways.map(({ code }) => code)).size > 1 ? gateways : [];
}

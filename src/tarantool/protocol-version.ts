/*
 * The version of the protocol between nodes, gateways and commands. records/releases/protocol.lua has the same numbers and words.
 *
 * Nodes are upgraded first. So a node serves the gateways and commands of each protocol from the minimum on, but a gateway or a
 * command needs nodes of its own protocol. An outdated node can only be polled, checked, and asked to hand over its leadership.
 */

/** Grows with each release whose gateways or commands need something that the nodes of the previous release lack. */
export const protocolVersion = 2;

/** The protocol of the previous release. Anything older is refused. */
export const minProtocolVersion = 2;

/** The release that has the minimum protocol. */
export const previousRelease = '0.11.0';

/** True if a node must be upgraded before this program can send it requests. */
export const isOutdated = ({ protocol }: { readonly protocol: number }): boolean =>
  protocol < protocolVersion;

export const upgradeNodesAdvice = 'upgrade the nodes first: docs/upgrading.md';

/** Returns the message for a node, a gateway or a command whose protocol is below the minimum. */
export const describeTooOld = (peer: string): string =>
  `${peer} is older than version ${previousRelease}. Upgrade through ${previousRelease}, or stop the cluster first: docs/upgrading.md`;

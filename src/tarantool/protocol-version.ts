/*
 * The version of the protocol between nodes, gateways and commands. records/releases/protocol.lua has the same numbers and words.
 *
 * Each side serves the other from the minimum protocol on. Nodes are upgraded first, and refuse a request that they do not understand.
 */

/** Grows with each release whose gateways or commands need something that the nodes of the previous release lack. */
export const protocolVersion = 3;

/** The protocol of the previous release. Anything older is refused. */
export const minProtocolVersion = 2;

/** The release that has the minimum protocol. */
export const previousRelease = '0.11.0';

/** Returns the message for a node, a gateway or a command whose protocol is below the minimum. */
export const describeTooOld = (peer: string): string =>
  `${peer} is older than version ${previousRelease}. Upgrade through ${previousRelease}, or stop the cluster first: docs/upgrading.md`;

/*
 * All that a gateway or a command needs only while nodes of version 0.10.0 are running: `check` and `deploy.sh restart` call such nodes.
 * The next version deletes this file. records/previous_version.lua is its counterpart on the nodes.
 */
import { minProtocolVersion, previousRelease } from './protocol-version.js';

interface AnyRequest {
  readonly op: string;
  readonly hash?: unknown;
  readonly hold_seconds?: unknown;
  readonly is_command?: unknown;
}

/**
 * Returns the arguments for a request that a node of version 0.10.0 would misread, or else null. Such a node takes a poll without a hash
 * for the poll of a gateway with an unknown declaration. It understands all other requests of these commands as they are.
 */
export function toPreviousArguments(request: AnyRequest): readonly unknown[] | null {
  if (request.op !== 'status' || request.hash !== undefined) return null;
  return [null, null, request.hold_seconds ?? null, request.is_command ?? null];
}

/** Returns the protocol of a node that reports no number. */
export const inferProtocol = (packageVersion: string | undefined): number =>
  packageVersion === previousRelease ? minProtocolVersion : 0;

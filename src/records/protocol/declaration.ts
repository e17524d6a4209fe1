import { readPackageVersion } from '../../base/package-root.js';
import type { ReplicaSet, ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import type { GatewayCode } from '../../tarantool/node-status.js';
import { protocolVersion } from '../../tarantool/protocol-version.js';
import type { CompiledDeclaration } from '../declaration/compile.js';
import { snakeCase } from '../model/names.js';
import { listDeclaredSpaces, type Space, type SpaceField } from '../model/space.js';

/*
 * Tells the nodes which declaration this gateway uses, so that they can serve gateways with different declarations during a release:
 * releases/gateways.lua.
 */

interface PollOptions {
  readonly needsOutline: boolean;
  readonly isCommand?: boolean;
  /** The custom code of a gateway: releases/gateway_code.lua. */
  readonly served?: Omit<GatewayCode, 'hosts'>;
}

/**
 * Builds the fields of a status poll, which carry the hash of the declaration and the version of the package. A node
 * that does not know the hash asks for an outline (`needsOutline`): the names and references of the declared spaces and fields.
 */
export function buildPollFields(
  spaces: readonly Space[],
  { needsOutline, isCommand = false, served }: PollOptions,
): object {
  // All spaces of a declaration have the same hash.
  const hash = spaces[0]?.declarationHash;
  if (hash === undefined) return {};
  const variant = spaces[0]?.declarationVariant;
  const poll = {
    hash,
    variant,
    version: readPackageVersion(),
    protocol: protocolVersion,
    ...(isCommand && { is_command: true }),
    ...served,
  };
  if (!needsOutline) return poll;

  const outline = listDeclaredSpaces(spaces).map(outlineSpace);
  return { ...poll, outline };
}

/** Offers a declaration to a leader that has none. Resolves to the reason of a refusal, or to null. Rejects like `ReplicaSet.write`. */
export async function installDeclaration(
  replicaSet: ReplicaSet,
  declaration: CompiledDeclaration,
  options: ReplicaSetRequestOptions,
): Promise<string | null> {
  const reply = await replicaSet.write({ op: 'install', declaration }, options);
  return reply.status === 'rejected' ? String(reply['message']) : null;
}

/** The status poll with which a command begins each connection: releases/refusals.lua. */
export const commandGreeting = { op: 'status', is_command: true } as const;

const outlineSpace = (space: Space) => ({
  ...encodeNames(space),
  singular: space.names.code.toLowerCase(),
  plural: snakeCase(space.names.many),
  ...(space.isExisting && { existing: true }),
  fields: space.fields.map(outlineField),
});

const outlineField = (field: SpaceField) => ({
  ...encodeNames(field),
  ...(field.references !== null && { references: field.references }),
  ...(field.inverse !== null && { inverse: field.inverse }),
  ...(field.isLowercase && { lowers_operands: true }),
});

const encodeNames = ({ name, renamedFrom }: Pick<Space, 'name' | 'renamedFrom'>) =>
  renamedFrom === null ? { name } : { name, renamed_from: renamedFrom };

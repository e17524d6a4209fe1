import { toGatewayUrl } from './gateway-url.js';
import type { SpaceDescription } from './spaces.js';
import { fetchWithToken } from './token-renewal.js';

const timeoutMs = 10_000;

/** What the user may do. */
export interface Abilities {
  /** The spaces that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  /** True if the user may transfer leadership, and stop local nodes. */
  readonly canManage: boolean;
  /** True if the user may view the statistics of expensive operations. */
  readonly seesOperations: boolean;
  /** True if the project has tasks, and the user may manage them. */
  readonly seesTasks: boolean;
}

/** Asks the gateway what the current user may do. Resolves to null if the gateway is unreachable or rejects the token. */
export async function fetchAbilities(): Promise<Abilities | null> {
  try {
    const response = await fetchWithToken(toGatewayUrl('spaces.json'), {
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (!response.ok) return null;

    return {
      spaces: await response.json(),
      canManage: response.headers.has('x-can-manage'),
      seesOperations: response.headers.has('x-sees-operations'),
      seesTasks: response.headers.has('x-sees-tasks'),
    };
  } catch {
    return null;
  }
}

/** Resolves to the spaces that the user may read, or to null if the request fails. */
export async function fetchSpaces(): Promise<Abilities['spaces'] | null> {
  const abilities = await fetchAbilities();
  return abilities?.spaces ?? null;
}

import { gatewayUrl } from './gateway-url.js';
import { authorizationHeader } from './socket-client.js';
import type { SpaceDescription } from './spaces.js';
import { tokenState } from './token-store.js';

const timeoutMs = 10_000;

/** What the user may do. */
export interface Abilities {
  /** The declared spaces that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  /** True if the user may transfer leadership, and stop local nodes. */
  readonly canManage: boolean;
  readonly seesOperations: boolean;
}

/** Null if the gateway is unreachable or rejects the token. */
export async function fetchAbilities(): Promise<Abilities | null> {
  try {
    const response = await fetch(gatewayUrl('spaces.json'), {
      headers: authorizationHeader(tokenState().token),
      signal: AbortSignal.timeout(timeoutMs),
    });
    return response.ok
      ? {
          spaces: await response.json(),
          canManage: response.headers.has('x-can-manage'),
          seesOperations: response.headers.has('x-sees-operations'),
        }
      : null;
  } catch {
    return null;
  }
}

export const fetchSpaces = async (): Promise<Abilities['spaces'] | null> =>
  (await fetchAbilities())?.spaces ?? null;

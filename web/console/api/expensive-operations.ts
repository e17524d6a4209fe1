import type { OperationCost } from '../../../src/observability/expensive-operations.js';
import { toGatewayUrl } from '../../gateway-url.js';
import { buildAuthorizationHeader } from '../../socket-client.js';
import { getTokenState } from '../../token-store.js';

export type { OperationCost };

const timeoutMs = 10_000;

/** Fetches the statistics of the most expensive GraphQL operations. Resolves to null if the gateway is unreachable or rejects the token. */
export async function fetchExpensiveOperations(): Promise<readonly OperationCost[] | null> {
  try {
    const response = await fetch(toGatewayUrl('operations.json'), {
      headers: buildAuthorizationHeader(getTokenState().token),
      signal: AbortSignal.timeout(timeoutMs),
    });
    const { operations }: { operations?: readonly OperationCost[] } = await response.json();
    return operations ?? null;
  } catch {
    return null;
  }
}

import type { OperationCost } from '../../../src/observability/expensive-operations.js';
import { toGatewayUrl } from '../../gateway-url.js';
import { fetchWithToken } from '../../token-renewal.js';

export type { OperationCost };

const timeoutMs = 10_000;

/** Fetches the statistics of the most expensive GraphQL operations. Resolves to null if the gateway is unreachable or rejects the token. */
export async function fetchExpensiveOperations(): Promise<readonly OperationCost[] | null> {
  try {
    const response = await fetchWithToken(toGatewayUrl('operations.json'), {
      signal: AbortSignal.timeout(timeoutMs),
    });
    const { operations }: { operations?: readonly OperationCost[] } = await response.json();
    return operations ?? null;
  } catch {
    return null;
  }
}

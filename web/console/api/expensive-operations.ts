import type { OperationCost } from '../../../src/observability/expensive-operations.js';
import { gatewayUrl } from '../../gateway-url.js';
import { authorizationHeader } from '../../socket-client.js';
import { tokenState } from '../../token-store.js';

export type { OperationCost };

const timeoutMs = 10_000;

/** Null if the gateway is unreachable or rejects the token. */
export async function fetchExpensiveOperations(): Promise<readonly OperationCost[] | null> {
  try {
    const response = await fetch(gatewayUrl('operations.json'), {
      headers: authorizationHeader(tokenState().token),
      signal: AbortSignal.timeout(timeoutMs),
    });
    const { operations }: { operations?: readonly OperationCost[] } = await response.json();
    return operations ?? null;
  } catch {
    return null;
  }
}

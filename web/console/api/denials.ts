import type { RowAction, RowDenials } from '../../../src/records/api/row-denials.js';
import { toGatewayUrl } from '../../gateway-url.js';
import type { SpaceDescription } from '../../spaces.js';
import { fetchWithToken } from '../../token-renewal.js';

export type DenialsById = ReadonlyMap<string, readonly RowAction[]>;

const timeoutMs = 10_000;
/** The limit of the gateway. */
const maxIds = 200;

/** Resolves to what rules deny in the first of these rows. After a failure nothing counts as denied, and a write gets its own refusal. */
export async function fetchDenials(space: SpaceDescription, ids: readonly string[]): Promise<DenialsById> {
  try {
    const response = await fetchWithToken(toGatewayUrl('denials.json'), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ space: space.declaredName, ids: ids.slice(0, maxIds) }),
      signal: AbortSignal.timeout(timeoutMs),
    });
    const denials: RowDenials = response.ok ? await response.json() : {};
    return new Map(Object.entries(denials));
  } catch {
    return new Map();
  }
}

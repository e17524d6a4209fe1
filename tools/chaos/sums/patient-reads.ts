import type { GraphQLClient } from '../../testkit/graphql-client.js';

/** Longer than any series of faults without a leader. */
export const patienceMs = 90_000;

/** The codes with which a read may fail during a fault. */
export const passingCodes: ReadonlySet<string> = new Set([
  'CLUSTER_UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'OVERLOADED',
]);

/** Resolves to the data of a query, or to null if a fault has prevented the read. Rejects for any other failure. */
export async function readPatiently(client: GraphQLClient, query: string): Promise<object | null> {
  const result = await client.ask({ query, signal: AbortSignal.timeout(patienceMs) });
  if (result.kind === 'data') return result.data;
  if (result.kind === 'refused' && passingCodes.has(result.code)) return null;
  throw new Error(`a query has failed: ${JSON.stringify(result)}`);
}

import { systemClock } from '../../src/base/clock.js';
import { NodeError } from '../../src/tarantool/errors.js';
import type { TarantoolNode } from '../../src/tarantool/node.js';
import type { TestCluster } from './cluster.js';

/** Read options: the second argument of the read functions. */
export interface NodeReadOptions {
  readonly consistency: 'leader' | 'linearizable' | 'any';
  readonly bookmark?: { readonly request_id: string; readonly applied_at: number };
}

/** The rows of those of these employees that exist, from one node. */
export async function readRows(cluster: TestCluster, node: string, ids: readonly number[]): Promise<unknown> {
  return Object(await cluster.call(node, 'records.get', { space: 'employees', ids })).rows;
}

/** The salary, null if no employee has this id, or the error code of the node. */
export type Seen = { readonly salary: number | null } | { readonly refused: string };

/** Reads the salary of an employee from one node. Rejects if the node returns neither a result nor an error code. */
export async function readSalary(
  connection: TarantoolNode,
  id: number,
  { timeoutMs, ...options }: NodeReadOptions & { timeoutMs: number },
): Promise<Seen> {
  try {
    const request = { space: 'employees', ids: [id] };
    const reply = await connection.call('records.get', [request, options], systemClock.now() + timeoutMs);
    return { salary: Object(reply).rows[0]?.[3] ?? null };
  } catch (error) {
    if (error instanceof NodeError && error.outcome === 'not-applied') return { refused: error.code };
    throw error;
  }
}

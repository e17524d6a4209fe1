import { randomUUID } from 'node:crypto';
import type { Reply } from '../../src/tarantool/reply.js';
import { expiresIn } from '../../tools/testkit/node-clock.js';
import type { TestCluster } from './cluster.js';

/** A row to add. Without an id, the cluster generates one. */
export type NewRow = readonly [id: number | null, name: string, position: string, salary: number];

/** Maximum number of rows in one write. */
const mostRows = 100;

/** A request with the operation `write`. The defaults are the space `employees`, a new request id and a deadline in 10 s. */
export interface WriteRequest {
  readonly op: 'write';
  readonly space: string;
  readonly request_id: string;
  /** See `expiresIn`. */
  readonly expires_at: number;
  /** The only user that may repeat the request. Without it, every user may. */
  readonly repeatable_by?: string;
  readonly operation: 'add' | 'update' | 'remove';
  readonly arguments: object;
}

export function writeRequest(
  operation: WriteRequest['operation'],
  operands: object,
  changes: Partial<WriteRequest> = {},
): WriteRequest {
  return {
    op: 'write',
    space: 'employees',
    request_id: randomUUID(),
    expires_at: expiresIn(10_000),
    operation,
    arguments: operands,
    ...changes,
  };
}

export function write(cluster: TestCluster, node: string, request: WriteRequest): Promise<Reply> {
  return cluster.call(node, 'records.write', request);
}

/** Adds rows on the leader, in as many writes as it takes. Rejects unless all are added. */
export async function add(cluster: TestCluster, leader: string, rows: readonly NewRow[]): Promise<void> {
  for (let first = 0; first < rows.length; first += mostRows) {
    const part = rows.slice(first, first + mostRows);
    assertOk(await write(cluster, leader, writeRequest('add', { rows: part })));
  }
}

/** Removes an employee on the leader. Rejects unless it is removed. */
export async function remove(cluster: TestCluster, leader: string, id: number): Promise<void> {
  assertOk(await write(cluster, leader, writeRequest('remove', { id })));
}

function assertOk(reply: Reply): void {
  if (reply.status !== 'ok') throw new Error(`The write was rejected: ${JSON.stringify(reply)}`);
}

/** Lua. The row with their ages has no fingerprint. */
export const countOutcomes = `return box.space.requests:pairs():filter(function(row) return row.fingerprint ~= '' end):length()`;

import { systemClock } from '../../src/base/clock.js';
import { NodeError } from '../../src/tarantool/errors.js';
import type { TarantoolNode } from '../../src/tarantool/node.js';
import type { TestCluster } from './cluster.js';

/** How fresh a read must be. */
export interface NodeReadOptions {
  readonly consistency: 'leader' | 'linearizable' | 'any';
  readonly bookmark?: { readonly request_id: string; readonly applied_at: number };
}

export interface NodeRead {
  readonly kind: 'rows' | 'page' | 'count';
  readonly [key: string]: unknown;
}

const longReadSeconds = 10;

/**
 * Sends a batch with one read to a node, and repeats a deferred read as a long one. Resolves to a rejection, or to the answer with the
 * `status` of the reply and with its result as `rows`, `count` or `groups`.
 */
export async function readOnNode(cluster: TestCluster, node: string, read: NodeRead, options: object = {}) {
  const send = async (more: object) =>
    Object(await cluster.call(node, 'records.pages', { op: 'read', reads: [read], ...options, ...more }));
  let reply = await send({});
  if (reply.answers?.[0].is_deferred === true) reply = await send({ timeout: longReadSeconds });
  if (reply.status !== 'ok') return reply;

  const [answer] = reply.answers;
  return { status: 'ok', ...answer, ...nameResult(read, answer.results) };
}

function nameResult({ kind, groups }: NodeRead, results: readonly unknown[]): object {
  if (kind === 'rows') return { rows: results.filter((row) => row !== null) };
  if (kind === 'page') return { rows: results[0] };
  return groups === undefined ? { count: results[0] } : { groups: results[0] };
}

/** The rows of those of these employees that exist, from one node. */
export async function readRows(cluster: TestCluster, node: string, ids: readonly number[]): Promise<unknown> {
  const rows: unknown[] = [];
  let unread = ids;
  // A node that runs out of time answers only the first ids.
  do {
    const answer = await readOnNode(cluster, node, { kind: 'rows', space: 'employees', ids: unread });
    rows.push(...answer.rows);
    unread = unread.slice(answer.results.length);
  } while (unread.length > 0);
  return rows;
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
    const request = { op: 'read', reads: [{ kind: 'rows', space: 'employees', ids: [id] }], ...options };
    const reply = await connection.call('records.pages', [request], systemClock.now() + timeoutMs);
    return { salary: Object(reply).answers[0].results[0]?.[3] ?? null };
  } catch (error) {
    if (error instanceof NodeError && error.outcome === 'not-applied') return { refused: error.code };
    throw error;
  }
}

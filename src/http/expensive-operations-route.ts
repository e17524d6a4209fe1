import type { FastifyInstance } from 'fastify';
import { ForbiddenError } from '../auth/errors.js';
import type { Identity } from '../auth/identity.js';
import type { ExpensiveOperations } from '../observability/expensive-operations.js';

export const operationsPath = '/operations.json';

/** Not `cluster:read`, which visitors can have: the list shows what other users do, and how many rows they read. */
const permission = 'cluster:manage';

export const seesOperations = ({ permissions }: Identity): boolean => permissions.has(permission);

/** The most expensive operations of this gateway: docs/slow-requests.md. */
export function addOperationsRoute(app: FastifyInstance, operations: ExpensiveOperations): void {
  app.get(operationsPath, async ({ identity }, reply) => {
    if (!seesOperations(identity))
      throw new ForbiddenError(`The list of operations needs the permission ${permission}`);
    return reply.header('cache-control', 'no-store').send({ operations: operations.list() });
  });
}

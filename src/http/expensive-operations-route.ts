import type { FastifyInstance } from 'fastify';
import { ForbiddenError } from '../auth/errors.js';
import type { Identity } from '../auth/identity.js';
import type { ExpensiveOperations } from '../observability/expensive-operations.js';

export const operationsPath = '/operations.json';

/**
 * The permission to list operations. `cluster:read` is not enough, because clients without a token can have it, and the
 * list shows what other users do and how many rows they read.
 */
const requiredPermission = 'cluster:manage';

export const canListOperations = (permissions: Identity['permissions']): boolean =>
  permissions.has(requiredPermission);

/** Adds the route that lists the most expensive GraphQL operations of this gateway. See docs/slow-requests.md. */
export function addOperationsRoute(app: FastifyInstance, operations: ExpensiveOperations): void {
  app.get(operationsPath, async ({ permissions }, reply) => {
    if (!canListOperations(permissions))
      throw new ForbiddenError(`The list of operations needs the permission ${requiredPermission}`);
    return reply.header('cache-control', 'no-store').send({ operations: operations.list() });
  });
}

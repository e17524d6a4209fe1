import { z } from 'zod';
import type { NodeOperation } from '../../tarantool/operations.js';
import type { Reply } from '../../tarantool/reply.js';

/* Schemas and validation that the replies of all stored functions share. */

/** Accepts any array. The items are validated later, when they are used. */
export const listSchema = z.custom<readonly unknown[]>(Array.isArray);

/**
 * The position of each declared field in the rows of a reply, from 1. Absent if the stored order is the declared
 * one.
 */
export const columnsSchema = z.array(z.number()).optional();

/**
 * Validates the reply of a stored function.
 * @throws TypeError that names the first invalid key. It omits the value, which can be personal data and would be logged.
 */
export function parseReplyFields<T>(schema: z.ZodType<T>, reply: Reply, op: NodeOperation): T {
  const { data, error } = schema.safeParse(reply);
  if (error === undefined) return data;

  const invalidPath = error.issues[0]?.path.filter((key) => typeof key === 'string');
  throw new TypeError(`A reply to ${op} without a valid ${invalidPath?.join('.')}`);
}

import { z } from 'zod';
import type { Reply } from '../../tarantool/reply.js';

/** Its items are checked when they are used. */
export const list = z.custom<readonly unknown[]>(Array.isArray);

/** See `Columns` in model/row.ts. */
export const columns = z.array(z.number()).optional();

/** @throws TypeError, which has no values of the reply, because it is logged */
export function parseFields<T>(fields: z.ZodType<T>, reply: Reply, fn: string): T {
  const { data, error } = fields.safeParse(reply);
  if (error === undefined) return data;
  const keys = error.issues[0]?.path.filter((key) => typeof key === 'string');
  throw new TypeError(`A reply of ${fn} without a valid ${keys?.join('.')}`);
}

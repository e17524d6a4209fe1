import { GraphQLError } from 'graphql';
import type { Read, Results } from '../query/read.js';

/** As many rows as a linearizable list can examine. */
const maxSkippedRows = 10_000;

/** Serves an offset that no index can: reads the rows before it, too. Rejects like `readPage`, and with LIMIT_EXCEEDED. */
export async function skipRows(
  { offset = 0, ...read }: Read<'page'>,
  readPage: (read: Read<'page'>) => Promise<Results['page']>,
): Promise<Results['page']> {
  if (offset > maxSkippedRows) {
    const message = `This list must read the rows that it skips, so its offset may be ${maxSkippedRows} at most: page with after, reverse the order, or narrow the filter`;
    throw new GraphQLError(message, {
      extensions: { code: 'LIMIT_EXCEEDED', limit: 'offset', max: maxSkippedRows },
    });
  }
  const page = await readPage({ ...read, limit: offset + read.limit });
  return { ...page, rows: page.rows.slice(offset) };
}

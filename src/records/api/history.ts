import { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import type { RecordContext } from '../context.js';
import { isNameOfSpace } from '../model/former-names.js';
import { parseId } from '../model/ids.js';
import { historyPermission, readOf } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import { decodeList, encodeList } from '../query/cursor.js';
import type { HistoryCursor } from '../query/history.js';
import type { PastChange } from '../store/changes/history.js';
import { changeKindOf } from './changes.js';
import type { Feature } from './feature.js';
import { countCost } from './lists.js';

interface HistoryArgs {
  readonly id?: string | null;
  readonly since?: Date | null;
  readonly until?: Date | null;
  readonly subject?: string | null;
  readonly first?: number | null;
  readonly after?: string | null;
}

const pageSize = { otherwise: 20, max: 200 };

const historyNameOf = ({ names }: Space): string => `${names.one}History`;

/** `employeeHistory`. */
export const history: Feature = (space, { names }) => {
  const { type, one } = space.names;
  const wantedName = historyNameOf(space);
  const field = names.allocate(wantedName, { needs: (name) => [`Query.${name}`] });
  const [page, entry] = [names.allocate(`${type}History`), names.allocate(`${type}HistoryEntry`)];
  const { kind, shared } = changeKindOf(names);
  const typeDefs = `
"A past change of one ${one}. Relations of its rows are those of today."
type ${entry} {
  kind: ${kind}!
  at: DateTime!
  id: ID!
  "Null for ADDED. Do not select its \`id\` with a normalized cache, nor that of \`after\`."
  before: ${type}
  "Null for REMOVED."
  after: ${type}
  "Who has made it. Null if it did not pass a gateway."
  subject: String
  "The name of the mutation, \`@transaction\`, \`import\` or \`undo\`."
  operation: String
  "Equal for the changes of one transaction, also in other spaces."
  transaction: String!
}

type ${page} {
  "The newest first."
  nodes: [${entry}!]!
  "Pass it as \`after\` for older changes, also if this page is not full. Null at the end."
  nextCursor: String
  "The log has all changes after this time."
  reachesBackTo: DateTime!
}

extend type Query {
  "The changes of one ${one}, or of all. Requires the permission ${historyPermission}."
  ${field}(id: ID, since: DateTime, until: DateTime, subject: String, first: Int, after: String): ${page}!
}`;
  return {
    shared,
    typeDefs,
    members: {
      [`Query.${field}`]: {
        wantedName,
        requires: [readOf(space.name), historyPermission],
        cost: { work: countCost, itemsOf: { nodes: { by: ['first'], ...pageSize } } },
        notLive: `subscribe to ${space.names.changed}`,
        resolve: (_source, args: HistoryArgs, context: RecordContext) => readPage(space, args, context),
      },
      [`${entry}.before`]: { resolve: ({ previous }: PastChange) => previous },
      [`${entry}.after`]: { resolve: ({ row }: PastChange) => row },
      [`${entry}.subject`]: { resolve: ({ author }: PastChange) => author?.subject },
      [`${entry}.operation`]: { resolve: ({ author }: PastChange) => author?.operation },
    },
  };
};

async function readPage(
  space: Space,
  { id, since, until, subject, first, after }: HistoryArgs,
  { store }: RecordContext,
) {
  const limit = first ?? pageSize.otherwise;
  if (limit < 1 || limit > pageSize.max)
    throw new BadInputError('first', `must be from 1 to ${pageSize.max}`);
  const filter = {
    id: id == null ? undefined : parseId(space, id, 'id'),
    since: since ?? undefined,
    until: until ?? undefined,
    subject: subject ?? undefined,
  };
  const { changes, next, reach } = await store.history(space, {
    filter,
    limit,
    after: after == null ? null : decodeCursor(space, after),
  });
  return { nodes: changes, nextCursor: next && encodeList([space.name, [...next]]), reachesBackTo: reach.at };
}

const cursorFields = z.tuple([z.string(), z.array(z.tuple([z.string(), z.int().min(0).max(1e13)]))]);

function decodeCursor(space: Space, cursor: string): HistoryCursor {
  const [name, positions = []] = cursorFields.safeParse(decodeList(cursor)).data ?? [];
  if (!isNameOfSpace(name, space))
    throw new BadInputError('after', `must be a nextCursor of ${historyNameOf(space)}`);
  return new Map(positions);
}

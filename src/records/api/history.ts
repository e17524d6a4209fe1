import { z } from 'zod';
import { toProjectDate } from '../../base/clock.js';
import { BadInputError } from '../../base/errors.js';
import type { RecordContext } from '../context.js';
import { isNameOfSpace } from '../model/former-names.js';
import { parseId } from '../model/ids.js';
import { historyPermission, toReadPermission } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import { decodeList, encodeList } from '../query/cursor.js';
import type { HistoryCursor } from '../query/history.js';
import type { VisiblePastChange } from '../store/changes/history.js';
import { defineChangeKind } from './changes.js';
import { defineRootField, type GeneratedType, type ListSizeEstimate, type SpaceFeature } from './feature.js';
import { defineVersionType } from './versions.js';

interface HistoryArgs {
  readonly id?: string | null;
  readonly since?: Date | null;
  readonly until?: Date | null;
  readonly subject?: string | null;
  readonly first?: number | null;
  readonly after?: string | null;
}

const defaultPageSize = 20;
const maxPageSize = 200;
/** A page can take several calls, which scan the change log. */
const historyCost = 100;

const pageSize: ListSizeEstimate = { by: ['first'], otherwise: defaultPageSize, max: maxPageSize };

const nameHistoryQuery = ({ names }: Space): string => `${names.one}History`;

/** Adds a query such as `employeeHistory`, which pages through the change log of a space. */
export const historyFeature: SpaceFeature = (space, { names, spaces }) => {
  const wantedName = nameHistoryQuery(space);
  const queryName = names.allocate(wantedName, { needs: (name) => [`Query.${name}`] });
  const pageType = names.allocate(`${space.names.type}History`);
  const entryType = names.allocate(`${space.names.type}HistoryEntry`);
  const versionType = names.allocate(`${space.names.type}Version`);
  const changeKind = defineChangeKind(names);

  const query = defineRootField(space, { root: 'Query', name: queryName }, () => ({
    definition: `
      "Returns the past changes of one ${space.names.one}, or of the whole space. Requires the permission ${historyPermission}."
      ${queryName}(id: ID, since: DateTime, until: DateTime, subject: String, first: Int, after: String): ${pageType}!`,
    member: {
      wantedName,
      requires: [toReadPermission(space.name), historyPermission],
      cost: { work: historyCost, nestedListSizes: { nodes: pageSize } },
      notLive: `subscribe to ${space.names.changed}`,
      resolve: (_source, args: HistoryArgs, context: RecordContext) => readHistoryPage(space, args, context),
    },
  }));
  const entry = defineEntry(space, { entryType, versionType, kindType: changeKind.name });
  return [
    changeKind,
    ...defineVersionType(space, versionType, spaces),
    entry,
    definePage({ pageType, entryType }),
    query,
  ];
};

const defineEntry = (
  { names: { one } }: Space,
  { entryType, versionType, kindType }: { entryType: string; versionType: string; kindType: string },
): GeneratedType => ({
  keyword: 'type',
  name: entryType,
  description: `A past change of one ${one}. Related rows have their current values.`,
  generate: () => ({
    definitions: `
      kind: ${kindType}!
      at: DateTime!
      id: ID!
      "The row before the change. Null for ADDED. With a normalized cache that is not set up for versions, select no \`id\` here, in \`after\`, or in the entry."
      before: ${versionType}
      "The row after the change. Null for REMOVED."
      after: ${versionType}
      "The author of the change, such as the \`sub\` claim of a token. Null if the change was not made through a gateway."
      subject: String
      "The name of the mutation, \`@transaction\`, \`import\` or \`undo\`."
      operation: String
      "Identifies the transaction. All of its changes have the same value, in every space."
      transaction: String!`,
    members: {
      at: {
        resolve: ({ at }: VisiblePastChange, _args: unknown, { clock }: RecordContext) =>
          toProjectDate(at, clock),
      },
      before: { resolve: ({ previous }: VisiblePastChange) => previous },
      after: { resolve: ({ row }: VisiblePastChange) => row },
      subject: { resolve: ({ author }: VisiblePastChange) => author?.subject },
      operation: { resolve: ({ author }: VisiblePastChange) => author?.operation },
    },
  }),
});

const definePage = ({ pageType, entryType }: { pageType: string; entryType: string }): GeneratedType => ({
  keyword: 'type',
  name: pageType,
  generate: () => ({
    definitions: `
      "The changes, newest first."
      nodes: [${entryType}!]!
      "Pass it as \`after\` to get older changes, which can exist even if this page is not full. Null on the last page."
      nextCursor: String
      "The change log is complete after this time."
      reachesBackTo: DateTime!`,
  }),
});

async function readHistoryPage(
  space: Space,
  { id, since, until, subject, first, after }: HistoryArgs,
  { store, clock }: RecordContext,
) {
  const limit = first ?? defaultPageSize;
  if (limit < 1 || limit > maxPageSize) throw new BadInputError('first', `must be from 1 to ${maxPageSize}`);

  const filter = {
    id: id == null ? undefined : parseId(space, id, 'id'),
    since: since == null ? undefined : (clock.projectTime?.toFirstReal(since) ?? since),
    until: until == null ? undefined : (clock.projectTime?.toLastReal(until) ?? until),
    subject: subject ?? undefined,
  };
  const { changes, next, reach } = await store.history(space, {
    filter,
    limit,
    after: after == null ? null : decodeCursor(space, after),
  });
  const nextCursor = next === null ? null : encodeCursor(space, next);
  return { nodes: changes, nextCursor, reachesBackTo: toProjectDate(reach.at, clock) };
}

/** The largest number of a log entry that is accepted in a client's cursor. */
const maxEntryNumber = 1e13;
/** The name of a shard, and the number of the log entry below which reading continues on that shard. */
const shardPositionSchema = z.tuple([z.string(), z.int().min(0).max(maxEntryNumber)]);
/** The content of a cursor: the name of the space, and the positions of the shards. */
const cursorSchema = z.tuple([z.string(), z.array(shardPositionSchema)]);

const encodeCursor = (space: Space, positions: HistoryCursor): string =>
  encodeList([space.name, [...positions]]);

/** @throws BadInputError if the cursor is malformed, or belongs to another space */
function decodeCursor(space: Space, cursor: string): HistoryCursor {
  const parsed = cursorSchema.safeParse(decodeList(cursor));
  // For a malformed cursor, `spaceName` is undefined, so the check of the name rejects that cursor too.
  const [spaceName, positions] = parsed.data ?? [];
  if (!isNameOfSpace(spaceName, space))
    throw new BadInputError('after', `must be a nextCursor of ${nameHistoryQuery(space)}`);
  return new Map(positions);
}

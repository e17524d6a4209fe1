import type { RecordContext } from '../context.js';
import { readOf } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import { filterCostOf } from '../query/filter-cost.js';
import { parseFilter } from '../query/parse-filter.js';
import { decodeChangesCursor } from '../query/position.js';
import type { RowChange } from '../store/changes/row-change.js';
import type { Api, Feature, Member } from './feature.js';

interface ChangesArgs {
  readonly after?: string | null;
  readonly filter?: object | null;
}

/** `employeeChanged`. */
export const changes: Feature = (space, { spaces, names }) => {
  const { type, changed, changedRow } = space.names;
  const coordinate = `Subscription.${changed}`;
  const limits: Member = {
    requires: [readOf(space.name)],
    cost: { filter: (given) => filterCostOf(given, space, spaces) },
  };
  // A resolver class of the project has this name, and serves it.
  if (names.has(coordinate)) return { typeDefs: '', members: { [coordinate]: limits } };
  const name = names.allocate(`${type}Change`);
  const { kind, shared } = changeKindOf(names);
  return {
    shared,
    typeDefs: defineChange(space, { name, kind }),
    members: {
      [coordinate]: {
        ...limits,
        subscribe(_source, { after, filter }: ChangesArgs, { store, resumeAfter }: RecordContext) {
          const rows = parseFilter(space, filter, null);
          const start = resumeAfter ?? after ?? null;
          return store.follow(
            space,
            rows,
            typeof start === 'string' ? decodeChangesCursor(space, start) : start,
          );
        },
        resolve: (change: RowChange) => change,
      },
      [`${name}.${changedRow}`]: { resolve: ({ row }: RowChange) => row },
    },
  };
};

/** The name and the definition of the enum. */
export function changeKindOf(names: Api['names']) {
  const kind = names.allocate('ChangeKind', { meaning: 'the kind of a change' });
  return { kind, shared: { [kind]: defineKind(kind) } };
}

const defineKind = (name: string): string => `
enum ${name} {
  "The row is new, or has entered the filter."
  ADDED
  "A field that the client may read has another value."
  UPDATED
  "The row was removed, or has left the filter."
  REMOVED
}`;

const defineChange = (
  { names, isSync, shardingKey, hasRules }: Space,
  { name, kind }: { name: string; kind: string },
): string => `
"A committed change of one ${names.one}. Relations of its rows are read when it is sent."
type ${name} {
  "Pass it as \`after\` to continue behind this change, on any gateway."
  cursor: String!
  kind: ${kind}!
  "When it was written, by the clock of the leader."
  at: DateTime!
  id: ID!
  "The ${names.one} after the change. Null for REMOVED."
  ${names.changedRow}: ${names.type}
  """
  The ${names.one} before the change. Null for ADDED${hasRules ? ', and for a row that has gone, if a rule can hide rows from the client' : ''}. Do not select its \`id\` with a normalized cache, such as that of
  Apollo Client: the cache would overwrite the current values with these. The change has the same \`id\`.
  """
  previous: ${names.type}
}

extend type Subscription {
  """
  Sends every change of ${names.many} once, in commit order${shardingKey === null ? '' : ' for each row'}, also through a change of the leader. Ends with
  CURSOR_EXPIRED if it cannot: load the list again.${isSync ? '' : ' The space is asynchronous: Tarantool 3 does not record its changes.'}
  """
  ${names.changed}(
    "The \`changesCursor\` of a list, or the \`cursor\` of a change. The default is about now."
    after: String
    "As for a list, but without relations."
    filter: ${names.type}Filter
  ): ${name}!
}`;

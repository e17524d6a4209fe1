import { assertObjectType, extendSchema, parse, type GraphQLSchema } from 'graphql';
import { avoiding } from '../model/names.js';
import { parseFilter } from '../query/parse-filter.js';
import type { Space } from '../model/space.js';
import type { ChangeFeed } from '../store/changes/feed.js';
import { decodeChangesCursor, onlyPosition, type Position, type Positions } from '../query/position.js';
import { changeOf, type RowChange } from '../store/changes/row-change.js';
import { rowMatcherOf } from '../store/changes/row-matcher.js';
import type { ShardedFeed } from '../store/changes/sharded-feed.js';

/** The part of an operation's context that subscriptions to changes use. */
export interface ChangesContext {
  readonly changes: { readonly home: ChangeFeed; readonly sharded: ShardedFeed | null };
  /** Replaces `after` for a subscription that has begun with an earlier declaration. */
  readonly resumeAfter?: Position | Positions | null;
  readonly identity: { readonly permissions: ReadonlySet<string> };
}

interface ChangesArgs {
  readonly after?: string | null;
  readonly filter?: object | null;
}

/** Adds a subscription for each space. Types and subscriptions that the schema has already keep their names. */
export function addChanges(schema: GraphQLSchema, declared: readonly Space[]): GraphQLSchema {
  const taken = Object.keys(schema.getTypeMap());
  const typeOf = ({ names }: Space): string => avoiding(`${names.type}Change`, taken);
  const kind = avoiding('ChangeKind', taken);
  const spaces = declared.filter(
    ({ names }) => fieldsOf(schema, 'Subscription')[names.changed] === undefined,
  );
  const types = [
    defineKind(kind),
    ...spaces.map((space) => defineChange(space, { name: typeOf(space), kind })),
  ];
  const extended = extendSchema(schema, parse(types.join('\n'), { noLocation: true }), {
    assumeValidSDL: true,
  });
  for (const space of spaces) {
    const { changed, changedRow } = space.names;
    Object.assign(fieldsOf(extended, 'Subscription')[changed] ?? {}, {
      subscribe: (_source: unknown, args: ChangesArgs, context: ChangesContext) =>
        subscribe(space, args, context),
      resolve: (change: RowChange) => change,
    });
    Object.assign(fieldsOf(extended, typeOf(space))[changedRow] ?? {}, {
      resolve: ({ row }: RowChange) => row,
    });
  }
  return extended;
}

const fieldsOf = (schema: GraphQLSchema, type: string) => assertObjectType(schema.getType(type)).getFields();

function subscribe(space: Space, { after, filter }: ChangesArgs, context: ChangesContext) {
  const { changes, identity, resumeAfter } = context;
  const { matches, prepare } = rowMatcherOf(space, parseFilter(space, filter, null));
  const visible = {
    space,
    fields: space.fields.filter(
      ({ permission }) => permission === null || identity.permissions.has(permission),
    ),
    matches,
  };
  const position = resumeAfter ?? (after == null ? null : decodeChangesCursor(space, after));
  return changes.sharded !== null && space.shardingKey !== null
    ? changes.sharded.subscribe(space, position, (entry, all) => changeOf(entry, visible, all), prepare)
    : changes.home.subscribe(
        space,
        position && onlyPosition(position),
        (entry) => changeOf(entry, visible),
        prepare,
      );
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
  { names, isSync, shardingKey }: Space,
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
  The ${names.one} before the change. Null for ADDED. Do not select its \`id\` with a normalized cache, such as that of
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

import type { GraphQLFieldMap, GraphQLResolveInfo } from 'graphql';
import type { RecordContext } from '../context.js';
import { parseId } from '../model/ids.js';
import { parsePageRequest, readPage, type PageArgs } from './page.js';
import { parseReadMode, type ReadMode, type ReadOptions } from '../query/read-mode.js';
import { isSentAsStored, outputOf, Row } from '../model/row.js';
import { findSpace, relationNameOf, type Space, type SpaceField } from '../model/space.js';

type Resolver = NonNullable<GraphQLFieldMap<Row, RecordContext>[string]['resolve']>;
type Resolvers = Readonly<Record<string, Resolver>>;

/** The resolvers of a space, by the names of types and fields. Fields without one are properties, or methods. */
export function resolversOf(space: Space, spaces: readonly Space[]): Readonly<Record<string, Resolvers>> {
  const { one, many, type } = space.names;
  return {
    Query: {
      [one]: (_source, { id, read }: { id: string; read?: ReadOptions | null }, context, info) =>
        context.reader.find(space, parseId(space, id, 'id'), startReading(read, context, info), context),
      [many]: (_source, args: PageArgs & { read?: ReadOptions | null }, context, info) =>
        readPage(
          parsePageRequest(space, args, { spaces }),
          context.reader,
          startReading(args.read, context, info),
          context,
        ),
    },
    [type]: { id: ({ id }) => id, ...readersOf(space), ...relationsOf(space, spaces) },
  };
}

/** Resolvers that read the fields of a row by index. */
const readersOf = ({ fields }: Space): Resolvers =>
  Object.fromEntries(
    fields.map((field) => {
      if (!isSentAsStored(field)) return [field.graphqlName, (row: Row) => outputOf(row, field)];
      const read = Row.readerOf(field);
      return [field.graphqlName, Object.assign(read, { read })];
    }),
  );

/** Resolvers of references, in both directions. `Batcher` combines their reads. */
function relationsOf(space: Space, spaces: readonly Space[]): Resolvers {
  const relations: Record<string, Resolver> = {};
  for (const field of space.fields) {
    if (field.references === null) continue;
    relations[relationNameOf(field)] = referenceTo(findSpace(field.references, spaces), field);
  }
  for (const { space: name, field, graphqlName } of space.referrers) {
    const source = findSpace(name, spaces);
    relations[graphqlName] = (row, args: PageArgs, context, info) =>
      readPage(
        parsePageRequest(source, args, { spaces, refersTo: { field, id: Row.idPart(row, space.key[0]) } }),
        context.reader,
        rootModeOf(context, info),
        context,
      );
  }
  return relations;
}

function referenceTo(target: Space, field: SpaceField): Resolver {
  return (row, _args, context, info) => {
    const id = Row.idPart(row, field);
    return id === null ? null : context.reader.find(target, id, rootModeOf(context, info), context);
  };
}

/** Parses the read mode of a root field, and stores it for the relations below that field. */
function startReading(
  options: ReadOptions | null | undefined,
  { readModes }: RecordContext,
  { path }: GraphQLResolveInfo,
): ReadMode {
  const mode = parseReadMode(options);
  readModes.set(path.key, mode);
  return mode;
}

/** The read mode of the root field. Relations below a mutation are read from the leader. */
function rootModeOf({ readModes }: RecordContext, { path }: GraphQLResolveInfo): ReadMode {
  let root = path;
  while (root.prev !== undefined) root = root.prev;
  return readModes.get(root.key) ?? parseReadMode(null);
}

import type { GraphQLFieldConfig, GraphQLResolveInfo } from 'graphql';
import { parseBoth } from '../../errors.js';
import type { RecordContext } from '../context.js';
import { parseIdempotencyKey } from '../query/idempotency-keys.js';
import { parseNewRow, parseNewRows, parseRemoval, parseUpdate, type Input } from '../query/inputs.js';
import { mutationNamesOf, type Space } from '../model/space.js';
import type { RecordWriter, WriteCall, Written } from '../store/writer.js';

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    /** The checks of the resolver, without its effects. Any value can be null. @throws BadInputError */
    checkArguments?: (args: Input) => void;
  }
}

type Mutation = Pick<GraphQLFieldConfig<unknown, RecordContext>, 'resolve' | 'extensions'>;

/** The mutations of a space, with their names. */
export function mutationsOf(space: Space): readonly (readonly [string, Mutation])[] {
  const { one, many, type, types } = space.names;
  return Object.entries({
    [`add${type}`]: mutation(one, {
      parse: (input) => parseNewRow(space, input, 'input'),
      write: async (writer, row, call) => {
        const { result, bookmark } = await writer.add(space, [row], call);
        return { result: result[0], bookmark };
      },
    }),
    [`add${types}`]: mutation(many, {
      parse: (input) => parseNewRows(space, input[many], `input.${many}`),
      write: (writer, rows, call) => writer.add(space, rows, call),
    }),
    [`update${type}`]: mutation(one, {
      parse: (input) => parseUpdate(space, input, 'input'),
      write: (writer, update, call) => writer.update(space, update, call),
    }),
    [`remove${type}`]: mutation(one, {
      parse: (input) => parseRemoval(space, input, 'input'),
      write: (writer, removal, call) => writer.remove(space, removal, call),
    }),
  }).filter(([name]) => mutationNamesOf(space).includes(name));
}

interface Steps<T> {
  readonly parse: (input: Input) => T;
  readonly write: (writer: RecordWriter, parsed: T, call: WriteCall) => Promise<Written<unknown>>;
}

/** A mutation whose payload has the result in `field`. */
export function mutation<T>(field: string, { parse, write }: Steps<T>): Mutation {
  return {
    async resolve(_source, { input }: { input: Input }, context, info) {
      const [call, parsed] = parseBoth(
        () => writeCallOf(input, context, info),
        () => parse(input),
      );
      const { result, bookmark } = await write(context.writer, parsed, call);
      return { [field]: result, bookmark };
    },
    extensions: {
      checkArguments: ({ input }) =>
        parseBoth(
          () => checkKey(Object(input)),
          () => parse(Object(input)),
        ),
    },
  };
}

function checkKey({ idempotencyKey }: Input): void {
  if (idempotencyKey != null) parseIdempotencyKey(idempotencyKey, 'input.idempotencyKey');
}

/** The options of a write for a mutation of the client. Call it before anything else in a resolver. */
export function writeCallOf(
  { idempotencyKey }: { readonly idempotencyKey?: unknown },
  { idempotencyKeys, repeatableBy, deadlineAt, signal, identity }: RecordContext,
  { path, parentType, fieldName }: GraphQLResolveInfo,
): WriteCall {
  const given = typeof idempotencyKey === 'string' ? idempotencyKey : null;
  const isArgument = parentType.getFields()[fieldName]?.args.some(({ name }) => name === 'idempotencyKey');
  return {
    idempotencyKey: idempotencyKeys.next(given, path.key, isArgument ? 'idempotencyKey' : undefined),
    repeatableBy,
    deadlineAt,
    signal,
    permissions: identity.permissions,
    onApplied: () => idempotencyKeys.applied.add(path.key),
  };
}

import type { GraphQLResolveInfo } from 'graphql';
import { parseBoth } from '../../errors.js';
import { asObject } from '../../json.js';
import type { RecordContext } from '../context.js';
import { capitalize, Names } from '../model/names.js';
import { inSomeRows, writeOf } from '../model/permissions.js';
import {
  changeableFieldsOf,
  rulePathOf,
  type RuleKind,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { parseIdempotencyKey } from '../query/idempotency-keys.js';
import { parseItems, type Input, type ParseStep } from '../query/inputs.js';
import { maxSteps, type Step, type Write, type Written } from '../query/write.js';
import { fieldTypeOf } from '../values/field-types.js';
import { callCost, fixed, membersOf, type Addition, type Member } from './feature.js';
import { text } from './sdl.js';

/* What all mutations have in common. */

const keyField = `
  """
  Makes retries safe: a mutation with the same key and arguments is applied once, and returns the same result. 1 to
  128 visible ASCII characters. Overrides the \`Idempotency-Key\` header and \`extensions.idempotencyKey\` of the
  request. Without any key, a client's retry can be applied twice.
  """
  idempotencyKey: String`;

const bookmarkField = `
  "Pass it as \`read.bookmark\`, and a later read from a replica includes this mutation."
  bookmark: String!`;

const asynchronous =
  'The space is asynchronous: a failover can lose the acknowledged writes of other programs, and all rows if it is not replicated.';
const oneShard = 'Fails with SEVERAL_SHARDS unless all of them are on one shard.';

export const limitsOf = (field: SpaceField): string | null =>
  fieldTypeOf(field).limits?.describe?.(field) ?? null;

/** One call of a mutation. */
export interface MutationCall {
  readonly idempotencyKey: string;
  /** Rejects like `Store.write`. */
  readonly apply: (write: Write) => Promise<Written>;
}

/** Call it before anything else in a resolver, so that a retried operation gets the same keys. @throws BadInputError */
export function beginMutation(
  { idempotencyKey: given }: { readonly idempotencyKey?: unknown },
  { idempotencyKeys, store }: RecordContext,
  { path, parentType, fieldName }: GraphQLResolveInfo,
): MutationCall {
  const isArgument = parentType.getFields()[fieldName]?.args.some(({ name }) => name === 'idempotencyKey');
  const own = typeof given === 'string' ? given : null;
  const key = idempotencyKeys.next(own, path.key, isArgument ? 'idempotencyKey' : undefined);
  return {
    idempotencyKey: key,
    async apply(write) {
      const written = await store.write(write, key);
      if (written.rows !== null) idempotencyKeys.applied.add(path.key);
      return written;
    },
  };
}

/** A generated mutation. Its argument `input` and its payload have one row, or with `items` a list. */
export interface Mutation {
  /** Its rule narrows `write`. */
  readonly kind: RuleKind;
  /** Such as `addEmployee`. Its types are named after it. */
  readonly name: string;
  /** The descriptions of the mutation, of its input, and of the rows in its payload. */
  readonly about: { readonly field: string; readonly input?: string; readonly rows: string };
  /** The input fields of one row. */
  readonly fields: string;
  /** The name of their type, and the description of the list. */
  readonly items?: { readonly type: string; readonly about: string };
  /** Beside the permission to write the space. */
  readonly requires?: readonly string[];
  /** For a new value of a field. */
  readonly requiresFor?: (field: SpaceField) => readonly string[];
  /** @throws BadInputError */
  readonly parse: (input: Input) => readonly Step[];
}

/** Without `names`, the names of the mutation are fixed. */
export function defineMutation(space: Space, mutation: Mutation, names = new Names([])): Addition {
  const { name: wantedName, about, fields, items, requiresFor } = mutation;
  const { one, many, type } = space.names;
  const name = names.allocate(wantedName, { needs: (each) => [`Mutation.${each}`] });
  const [input, payload] = ['Input', 'Payload'].map((suffix) =>
    names.allocate(capitalize(wantedName) + suffix),
  );
  const item = items && names.allocate(items.type);
  const notes = [items && space.shardingKey !== null ? oneShard : null, space.isSync ? null : asynchronous];
  return {
    typeDefs: `
extend type Mutation { ${text(about.field, ...notes)} ${name}(input: ${input}!): ${payload} }
${text(about.input ?? null)} input ${input} { ${items ? `${text(items.about)} ${many}: [${item}!]!` : fields} ${keyField} }
${items ? `input ${item} { ${fields} }` : ''}
type ${payload} { ${text(about.rows)} ${items ? `${many}: [${type}!]!` : `${one}: ${type}!`} ${bookmarkField} }`,
    members: {
      [`Mutation.${name}`]: { ...fieldOf(space, mutation), wantedName },
      ...(items && { [`${payload}.${many}`]: { cost: { items: fixed(maxSteps) } } }),
      ...(requiresFor &&
        membersOf(changeableFieldsOf(space), (field) => [
          `${item ?? input}.${field.graphqlName}`,
          {
            requires: [...requiresFor(field), ...inSomeRows(field.writeRule)],
            nullRequires: mutation.kind === 'update' ? inSomeRows(field.writeRule) : [],
          },
        ])),
    },
  };
}

/** What makes a mutation of one row by its id into one of a list. */
export function manyOf(space: Space, verb: RuleKind, parse: ParseStep): Omit<Mutation, 'fields'> {
  const { many, type, types } = space.names;
  return {
    kind: verb,
    name: verb + types,
    about: {
      field: `Like \`${verb}${type}\`, for several ${many} in one transaction.`,
      rows: `The ${verb}d ${many}, in the order of the input.`,
    },
    items: {
      type: `${capitalize(verb)}${types}Item`,
      about: `1 to 100 items with different ids. If one item fails, nothing is ${verb}d.`,
    },
    parse: (input) => parseItems(space, input[many], parse),
  };
}

function fieldOf(space: Space, { kind, items, requires = [], parse }: Mutation): Member {
  const { one, many } = space.names;
  const [origin, spaces] = [{ kind: items ? 'list' : 'row' } as const, [space]];
  const rules = [rulePathOf(space, 'write'), rulePathOf(space, kind)];
  return {
    requires: [writeOf(space.name), ...rules.flatMap(inSomeRows), ...requires],
    cost: { work: callCost },
    async resolve(_source, { input }: { input: Input }, context: RecordContext, info) {
      const [call, steps] = parseBoth(
        () => beginMutation(input, context, info),
        () => parse(input),
      );
      const { rows, bookmark } = await call.apply({ origin, spaces, steps });
      return items ? { [many]: rows, bookmark } : { [one]: rows?.[0], bookmark };
    },
    checkArguments: ({ input }) =>
      parseBoth(
        () => checkKey(asObject(input)),
        () => parse(asObject(input)),
      ),
  };
}

function checkKey({ idempotencyKey: given }: Input): void {
  if (given != null) parseIdempotencyKey(given, 'input.idempotencyKey');
}

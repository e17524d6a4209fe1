import type { GraphQLResolveInfo } from 'graphql';
import { parseBoth } from '../../../base/errors.js';
import { asObject } from '../../../base/json.js';
import type { RecordContext } from '../../context.js';
import { avoiding, capitalize, Names } from '../../model/names.js';
import { inSomeRows, writeOf } from '../../model/permissions.js';
import {
  changeableFieldsOf,
  inputFieldsOf,
  rulePathOf,
  type Space,
  type SpaceField,
} from '../../model/space.js';
import { parseTree, treeOf, type GivenRow } from '../../query/children.js';
import { parseIdempotencyKey } from '../../query/idempotency-keys.js';
import { parseItems, type Input, type ParseStep } from '../../query/inputs.js';
import {
  maxSteps,
  ruleKindsOf,
  sequenceOf,
  type Step,
  type StepKind,
  type Write,
} from '../../query/write.js';
import type { MaskedWritten } from '../../store/masks.js';
import { fieldTypeOf } from '../../values/field-types.js';
import {
  callCost,
  fixed,
  historyOf,
  membersOf,
  type Addition,
  type Api,
  type Member,
  type Members,
  type PlannedMutation,
} from '../feature.js';
import { withMissingReferences } from './missing-references.js';
import { text } from '../sdl.js';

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
  readonly apply: (write: Write) => Promise<MaskedWritten>;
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
      const written = await store.write(write, key, fieldName);
      if (written.rows !== null) idempotencyKeys.applied.add(path.key);
      return written;
    },
  };
}

/** A generated mutation. Its argument `input` and its payload have one row, or with `items` a list. */
export interface Mutation {
  /** Its rules narrow `write`. */
  readonly kind: StepKind;
  /** Such as `addEmployee`. Its types are named after it. */
  readonly name: string;
  /** The descriptions of the mutation, of its input, and of the rows in its payload. */
  readonly about: { readonly field: string; readonly input?: string; readonly rows: string };
  /** The input fields of one row. */
  readonly fields: string;
  /** The input fields that are about all rows. */
  readonly options?: string;
  /** The name of their type, and the description of the list. */
  readonly items?: { readonly type: string; readonly about: string };
  /** Beside the permission to write the space. */
  readonly requires?: readonly string[];
  /** For a new value of a field. */
  readonly requiresFor?: (field: SpaceField) => readonly string[];
  /** Without their children. @throws BadInputError */
  readonly parse: (input: Input, rows: readonly GivenRow[]) => readonly Step[];
}

/** The names of the mutations that version 0.4 has are fixed. */
export const withFixedNames = ({ spaces }: Api): Api => ({ spaces, names: new Names([]) });

const allocateItem = (type: string, names: Names): string => names.allocate(type, { meaning: type });

/** The input of one row in `updateEmployees` or `removeEmployees`. */
export const itemTypeOf = (space: Space, verb: 'update' | 'remove', names = new Names([])): string =>
  allocateItem(`${capitalize(verb)}${space.names.types}Item`, names);

const listCost: Member = { cost: { items: fixed(maxSteps) } };

const wasAddedOf = ({ names: { one, many } }: Space): string => avoiding('wasAdded', [one, many]);

export function defineMutation(space: Space, mutation: Mutation, { spaces, names }: Api): Addition {
  const { name: wantedName, about, fields, options = '', items } = mutation;
  const name = names.allocate(wantedName, { needs: (each) => [`Mutation.${each}`] });
  const [input = '', payload = ''] = ['Input', 'Payload'].map((suffix) =>
    names.allocate(capitalize(wantedName) + suffix),
  );
  const item = items && allocateItem(items.type, names);
  const notes = [items && space.shardingKey !== null ? oneShard : null, space.isSync ? null : asynchronous];
  return {
    typeDefs: `
extend type Mutation { ${text(about.field, ...notes)} ${name}(input: ${input}!): ${payload} }
${text(about.input ?? null)} input ${input} { ${options} ${items ? `${text(items.about)} ${space.names.many}: [${item}!]!` : fields} ${keyField} }
${items ? `input ${item} { ${fields} }` : ''}
type ${payload} { ${payloadFieldsOf(space, mutation)} ${bookmarkField} }`,
    members: {
      [`Mutation.${name}`]: { ...fieldOf(space, mutation, spaces), wantedName },
      ...(items && { [`${payload}.${space.names.many}`]: listCost }),
      ...(items && mutation.kind === 'upsert' && { [`${payload}.${wasAddedOf(space)}`]: listCost }),
      ...valueMembersOf(
        item ?? input,
        (mutation.kind === 'update' ? changeableFieldsOf : inputFieldsOf)(space),
        mutation,
      ),
    },
  };
}

function payloadFieldsOf(space: Space, { kind, items, about }: Mutation): string {
  const { one, many, type } = space.names;
  const rows = `${text(about.rows)} ${items ? `${many}: [${type}!]!` : `${one}: ${type}!`}`;
  if (kind !== 'upsert') return rows;
  const [subject, flags] = items ? [`For each ${one}: true`, '[Boolean!]!'] : ['True', 'Boolean!'];
  return `${rows} "${subject} if it is new, false if it was stored already." ${wasAddedOf(space)}: ${flags}`;
}

/** The permissions that a mutation needs. */
export const requirementsOf = (
  space: Space,
  { kind, requires = [] }: Pick<Mutation, 'kind' | 'requires'>,
): readonly string[] => [
  writeOf(space.name),
  ...(['write', ...ruleKindsOf(kind)] as const).flatMap((rule) => inSomeRows(rulePathOf(space, rule))),
  ...requires,
];

/** The members of an input type that has values for these fields. */
export const valueMembersOf = (
  input: string,
  fields: readonly SpaceField[],
  { kind, requiresFor }: Pick<Mutation, 'kind' | 'requiresFor'>,
): Members =>
  membersOf(requiresFor ? fields : [], (field) => [
    `${input}.${field.graphqlName}`,
    {
      requires: field.isKey ? [] : [...(requiresFor?.(field) ?? []), ...inSomeRows(field.writeRule)],
      nullRequires: kind === 'add' ? [] : inSomeRows(field.writeRule),
      ...historyOf(field),
    },
  ]);

/** What makes a mutation of one row by its id into one of a list. */
export function manyOf(space: Space, verb: 'update' | 'remove', parse: ParseStep): Omit<Mutation, 'fields'> {
  const { many, type, types } = space.names;
  return {
    kind: verb,
    name: verb + types,
    about: {
      field: `Like \`${verb}${type}\`, for several ${many} in one transaction.`,
      rows: `The ${verb}d ${many}, in the order of the input.`,
    },
    items: {
      type: itemTypeOf(space, verb),
      about: `1 to 100 items with different ids. If one item fails, nothing is ${verb}d.`,
    },
    parse: (input) => parseItems(space, input[many], `input.${many}`, parse),
  };
}

function plannerOf(space: Space, { kind, items, parse }: Mutation, spaces: readonly Space[]) {
  const [{ one, many }, wasAdded] = [space.names, wasAddedOf(space)];
  const rootsIn = (input: Input): readonly GivenRow[] => {
    if (!items) return [{ kind, space, input, path: 'input' }];
    const list = Array.isArray(input[many]) ? input[many].slice(0, maxSteps) : [];
    return list.map((item, at) => ({ kind, space, input: asObject(item), path: `input.${many}[${at}]` }));
  };
  return (args: Input): PlannedMutation => {
    const input = asObject(args['input']);
    const roots = rootsIn(input);
    const tree = treeOf(roots, spaces);
    return {
      idempotencyKey: input['idempotencyKey'],
      rows: tree.rows,
      parse: () => parseTree(tree, () => parse(input, roots)),
      payloadOf({ rows, added, bookmark }, first) {
        const payload: Record<string, unknown> = { bookmark };
        payload[items ? many : one] = items ? rows?.slice(first, first + roots.length) : rows?.[first];
        if (kind !== 'upsert') return payload;
        const flags = roots.map((_, at) => added.includes(first + at));
        return { ...payload, [wasAdded]: items ? flags : flags[0] };
      },
    };
  };
}

function fieldOf(space: Space, mutation: Mutation, all: readonly Space[]): Member {
  const [origin, spaces] = [{ kind: mutation.items ? 'list' : 'row' } as const, [space]];
  const plan = plannerOf(space, mutation, all);
  const writeOfLists = (lists: ReturnType<PlannedMutation['parse']>): Write =>
    lists.length > 1
      ? sequenceOf(lists.map((steps) => ({ steps })))
      : { origin, spaces, steps: lists[0] ?? [] };
  return {
    requires: requirementsOf(space, mutation),
    cost: { work: callCost },
    plan,
    async resolve(_source, args: Input, context: RecordContext, info) {
      if (context.transaction !== null) return context.transaction.payloadOf(String(info.path.key), context);
      const planned = plan(args);
      let call: MutationCall;
      let lists: ReturnType<PlannedMutation['parse']>;
      try {
        [call, lists] = parseBoth(() => beginMutation(planned, context, info), planned.parse);
      } catch (error) {
        throw await withMissingReferences(error, { rows: planned.rows, all: planned.rows }, context);
      }
      return planned.payloadOf(await call.apply(writeOfLists(lists)), 0);
    },
    checkArguments(args) {
      const { idempotencyKey: given, parse } = plan(args);
      parseBoth(() => given == null || parseIdempotencyKey(given, 'input.idempotencyKey'), parse);
    },
  };
}

import type { GraphQLResolveInfo } from 'graphql';
import { parseBoth } from '../../../base/errors.js';
import { asObject } from '../../../base/json.js';
import type { RecordContext } from '../../context.js';
import { listConstraintPermissions } from '../../model/constraints.js';
import { listPermissionsToSet } from '../../model/implied-rules.js';
import { avoidTakenNames, capitalize, type NameRegistry } from '../../model/names.js';
import { toReadPermission, toSomeRowsPermissions, toWritePermission } from '../../model/permissions.js';
import {
  listChangeableFields,
  listInputFields,
  findRulePath,
  type Space,
  type SpaceField,
} from '../../model/space.js';
import { describeValidValues } from '../../model/values.js';
import { parseInputTree, collectInputTree, type UnparsedRow } from '../../query/children.js';
import { parseIdempotencyKey } from '../../query/idempotency-keys.js';
import { parseItems, type Input, type ParseStep } from '../../query/inputs.js';
import { WriteSize } from '../../query/write-size.js';
import {
  maxSteps,
  listFieldRulePaths,
  listRuleKinds,
  createSequenceWrite,
  type ProbeWrite,
  type WriteStep,
  type StepKind,
  type Write,
} from '../../query/write.js';
import type { MaskedWritten } from '../../store/masks.js';
import {
  callCost,
  createFixedListSize,
  buildFieldDeprecation,
  buildSchemaMembers,
  defineRootField,
  type GeneratedType,
  type SchemaAddition,
  type FeatureContext,
  type SchemaMember,
  type PlannedMutation,
} from '../feature.js';
import { addMissingReferenceErrors } from './missing-references.js';
import { printDescription } from '../sdl.js';

/*
 * Turns the specification of a generated mutation into its GraphQL types, permissions and resolver. A mutation writes to a space, and
 * takes either one row or, as a bulk mutation, a list. A step is the write of one row. Children are rows that refer to a row and are
 * nested in its input.
 */

const idempotencyKeyField = `
  """
  Makes retries safe: a mutation with the same key and arguments is applied once, and returns the same result. 1 to
  128 visible ASCII characters. Overrides the \`Idempotency-Key\` header and \`extensions.idempotencyKey\` of the
  request. Without any key, a client's retry can be applied twice.
  """
  idempotencyKey: String`;

const bookmarkField = `
  "Pass it as \`read.bookmark\`, so that a later read from a replica includes this mutation."
  bookmark: String!`;

const asynchronousNote =
  'The space is asynchronous: a failover can lose the acknowledged writes of other programs, and all rows if it is not replicated.';
const oneShardNote = 'Fails with SEVERAL_SHARDS unless all rows are on the same shard.';

/** Returns a sentence about the limits of a field, for its description, or null if there is nothing to say. */
export const describeInputLimits = (field: SpaceField): string | null => describeValidValues(field);

/** One call of a mutation. */
export interface MutationCall {
  readonly idempotencyKey: string;
  /** Applies the write under the idempotency key. Rejects with the errors of `Store.write`. */
  readonly apply: (write: Write) => Promise<MaskedWritten>;
  /** Like `Store.findStored`. */
  readonly findStored: (probe: ProbeWrite) => Promise<MaskedWritten | null>;
}

/**
 * Assigns a mutation its idempotency key. Call it before anything else in a resolver, so that a retried operation gets
 * the same keys.
 * @throws BadInputError if the client's key is invalid
 */
export function beginMutation(
  args: { readonly idempotencyKey?: unknown },
  { idempotencyKeys, store }: RecordContext,
  { path, parentType, fieldName }: GraphQLResolveInfo,
): MutationCall {
  // A custom mutation can take the key as an argument of its own. By default, errors point to `input.idempotencyKey`.
  const field = parentType.getFields()[fieldName];
  const hasKeyArgument = field?.args.some(({ name }) => name === 'idempotencyKey');
  const errorPath = hasKeyArgument ? 'idempotencyKey' : undefined;

  const clientKey = typeof args.idempotencyKey === 'string' ? args.idempotencyKey : null;
  const key = idempotencyKeys.next(clientKey, path.key, errorPath);
  const canBeRetry = clientKey !== null || idempotencyKeys.hasClientKey;

  /** Lets a later error of this mutation, for example in a field of its payload, tell the client that the write was applied. */
  function noteIfApplied<Written extends MaskedWritten | null>(written: Written): Written {
    // A custom operation that fails stores its failure under the key, as a write whose `rows` are null.
    if (written?.rows != null) idempotencyKeys.applied.add(path.key);
    return written;
  }
  return {
    idempotencyKey: key,
    apply: async (write) => noteIfApplied(await store.write(write, key, fieldName)),
    findStored: async (probe) =>
      canBeRetry ? noteIfApplied(await store.findStored(probe, key, fieldName)) : null,
  };
}

/** The specification of a generated mutation. */
export interface MutationSpec {
  /** The kind of write, which also selects the row-level rules that apply in addition to the rule `write`. */
  readonly kind: StepKind;
  /** The name of the mutation, such as `addEmployee`. The input and payload types are named after the mutation. */
  readonly name: string;
  /** The descriptions of the mutation, of its input, and of the rows in its payload. */
  readonly descriptions: { readonly mutation: string; readonly input?: string; readonly rows: string };
  /** Prints the definitions of the input fields of one row. */
  readonly printFields: () => string;
  /** The definitions of input fields that apply to all rows. */
  readonly options?: string;
  /** Set for a bulk mutation: the name of the input type of one row, and the description of the list. */
  readonly bulk?: { readonly itemType: string; readonly description: string };
  /** The permissions that are needed in addition to the permission to write the space. */
  readonly requires?: readonly string[];
  /** Returns the permissions that are needed to give a value for a field. Absent if the mutation takes no values. */
  readonly listFieldPermissions?: (field: SpaceField) => readonly string[];
  /** Returns the steps for the top-level rows, without their children. @throws BadInputError */
  readonly parse: (input: Input, rows: readonly UnparsedRow[]) => readonly WriteStep[];
}

/** A mutation whose types have their final names. That of one row is `bulk.itemType`. */
interface NamedMutationSpec extends MutationSpec {
  /** The name in the schema, if `name` was taken. */
  readonly freeName?: string;
  readonly inputType: string;
  readonly payloadType: string;
}

/** Allocates a type name in such a way that repeated calls return the same name. */
const allocateSharedType = (type: string, names: NameRegistry): string =>
  names.allocate(type, { meaning: type });

const nameItemType = (space: Space, verb: 'update' | 'remove'): string =>
  `${capitalize(verb)}${space.names.types}Item`;

/** Returns the name of the input type for one row of `updateEmployees` or `removeEmployees`. */
export const allocateItemType = (space: Space, verb: 'update' | 'remove', names: NameRegistry): string =>
  allocateSharedType(nameItemType(space, verb), names);

/** The cost of a list in the payload of a bulk mutation. */
const bulkListCost: SchemaMember = { cost: { items: createFixedListSize(maxSteps) } };

/** Returns the name of the payload field that tells whether an upsert has added a row. */
const nameWasAddedField = ({ names }: Space): string => avoidTakenNames('wasAdded', [names.one, names.many]);

/** Like `defineNamedMutation`, but first allocates free names for the mutation and its types. */
export function defineMutation(
  space: Space,
  spec: MutationSpec,
  api: FeatureContext,
): readonly SchemaAddition[] {
  const { names } = api;
  const freeName = names.allocate(spec.name, { needs: (candidate) => [`Mutation.${candidate}`] });
  const inputType = names.allocate(`${capitalize(spec.name)}Input`);
  const payloadType = names.allocate(`${capitalize(spec.name)}Payload`);
  const namedSpec = { ...spec, freeName, inputType, payloadType };
  if (spec.bulk === undefined) return defineNamedMutation(space, namedSpec, api);

  const bulk = { ...spec.bulk, itemType: allocateSharedType(spec.bulk.itemType, names) };
  return defineNamedMutation(space, { ...namedSpec, bulk }, api);
}

/** Returns the types, resolver, permissions and costs of a mutation. */
export function defineNamedMutation(
  space: Space,
  spec: NamedMutationSpec,
  { spaces }: FeatureContext,
): readonly SchemaAddition[] {
  const { freeName: name = spec.name, inputType, payloadType } = spec;
  const mutation = defineRootField(space, { root: 'Mutation', name }, () => ({
    definition: `${describeMutation(space, spec)} ${name}(input: ${inputType}!): ${payloadType}`,
    member: { ...buildMutationField(space, spec, spaces), wantedName: spec.name },
  }));
  return [mutation, ...defineInputs(space, spec), definePayload(space, spec, payloadType)];
}

const describeMutation = (space: Space, { descriptions, bulk }: MutationSpec): string =>
  printDescription(
    descriptions.mutation,
    bulk && space.shardingKey !== null ? oneShardNote : null,
    space.isSync ? null : asynchronousNote,
  );

/** Defines the input of a mutation, and for a bulk mutation also the input of one row. */
function defineInputs(space: Space, spec: NamedMutationSpec): readonly GeneratedType[] {
  const { descriptions, options = '', bulk, inputType } = spec;
  const defineInput = (generateContent: GeneratedType['generate']): GeneratedType => ({
    keyword: 'input',
    name: inputType,
    description: descriptions.input,
    generate() {
      const content = generateContent();
      return { ...content, definitions: `${options} ${content.definitions} ${idempotencyKeyField}` };
    },
  });
  function generateRow() {
    const fields = spec.kind === 'update' ? listChangeableFields(space) : listInputFields(space);
    return { definitions: spec.printFields(), members: buildInputMembers({ space, fields }, spec) };
  }
  if (bulk === undefined) return [defineInput(generateRow)];

  const { itemType } = bulk;
  const generateList = () => ({
    definitions: `${printDescription(bulk.description)} ${space.names.many}: [${itemType}!]!`,
  });
  return [defineInput(generateList), { keyword: 'input', name: itemType, generate: generateRow }];
}

function definePayload(space: Space, spec: MutationSpec, name: string): GeneratedType {
  function generate() {
    const members: Record<string, SchemaMember> = {};
    if (spec.bulk) members[space.names.many] = bulkListCost;
    if (spec.bulk && spec.kind === 'upsert') members[nameWasAddedField(space)] = bulkListCost;
    return { definitions: `${printPayloadFields(space, spec)} ${bookmarkField}`, members };
  }
  return { keyword: 'type', name, generate };
}

function printPayloadFields(space: Space, { kind, bulk, descriptions }: MutationSpec): string {
  const { one, many, type } = space.names;
  const nameAndType = bulk ? `${many}: [${type}!]!` : `${one}: ${type}!`;
  const rowsField = `${printDescription(descriptions.rows)} ${nameAndType}`;
  if (kind !== 'upsert') return rowsField;

  const opening = bulk ? `For each ${one}: true` : 'True';
  const wasAddedType = bulk ? '[Boolean!]!' : 'Boolean!';
  return `${rowsField} "${opening} if the row was added, false if it already existed." ${nameWasAddedField(space)}: ${wasAddedType}`;
}

/**
 * Returns the permissions for a mutation. Each kind but an add finds a stored row and returns it, so the client must be allowed to read.
 * Each row-level rule that applies must allow the caller at least some rows.
 */
export function listMutationPermissions(
  space: Space,
  { kind, requires = [] }: Pick<MutationSpec, 'kind' | 'requires'>,
): readonly string[] {
  const ruleKinds = ['write', ...listRuleKinds(kind)] as const;
  const rulePermissions = ruleKinds.flatMap((ruleKind) =>
    toSomeRowsPermissions(findRulePath(space, ruleKind)),
  );
  const readPermissions = kind === 'add' ? [] : [toReadPermission(space.name)];
  return [toWritePermission(space.name), ...rulePermissions, ...readPermissions, ...requires];
}

/** Returns the permissions and deprecations for the fields of an input type that takes the values of a row. */
export function buildInputMembers(
  { space, fields }: { readonly space: Space; readonly fields: readonly SpaceField[] },
  { kind, listFieldPermissions }: Pick<MutationSpec, 'kind' | 'listFieldPermissions'>,
): Record<string, SchemaMember> {
  if (listFieldPermissions === undefined) return Object.create(null);
  return buildSchemaMembers(fields, (field) => {
    const rulePermissions = [
      ...listPermissionsToSet(field),
      ...listFieldRulePaths(field, kind).flatMap(toSomeRowsPermissions),
    ];
    // The id of a row reveals its primary key anyway, so a field of that key cannot have a permission or a rule.
    const fieldPermissions = field.isKey ? [] : [...listFieldPermissions(field), ...rulePermissions];
    const constraintPermissions = listConstraintPermissions(space, field, kind === 'add' ? 'new' : 'stored');
    // Null can clear a value in a stored row. In a new row, it can only take the place of a default.
    const nullHasEffect = kind !== 'add' || field.initial !== null;
    const member = {
      requires: [...fieldPermissions, ...constraintPermissions],
      nullRequires: nullHasEffect ? [...rulePermissions, ...constraintPermissions] : [],
      ...buildFieldDeprecation(field),
    };
    return [field.graphqlName, member];
  });
}

/** Returns the properties that turn the specification of a single-row update or removal into its bulk form. */
export function buildBulkSpec(
  space: Space,
  verb: 'update' | 'remove',
  parseItem: ParseStep,
): Omit<MutationSpec, 'printFields'> {
  const { many, type, types } = space.names;
  return {
    kind: verb,
    name: verb + types,
    descriptions: {
      mutation: `Like \`${verb}${type}\`, for several ${many} in one transaction.`,
      rows: `The ${verb}d ${many}, in the order of the input.`,
    },
    bulk: {
      itemType: nameItemType(space, verb),
      description: `1 to ${maxSteps} items with different ids. If one item fails, nothing is ${verb}d.`,
    },
    parse: (input) => parseItems(space, input[many], `input.${many}`, parseItem),
  };
}

/** Returns the unvalidated rows of an input, without their children. An oversized list is cut here, and `spec.parse` rejects it later. */
function listTopLevelRows(space: Space, { kind, bulk }: MutationSpec, input: Input): readonly UnparsedRow[] {
  if (!bulk) return [{ kind, space, input, path: 'input' }];

  const { many } = space.names;
  const items = Array.isArray(input[many]) ? input[many].slice(0, maxSteps) : [];
  return items.map((item, index) => ({
    kind,
    space,
    input: asObject(item),
    path: `input.${many}[${index}]`,
  }));
}

/** Returns the function that binds a mutation to its arguments, so that it can be applied alone or in a transaction. */
function createPlanner(space: Space, spec: MutationSpec, spaces: readonly Space[]) {
  const { one, many } = space.names;
  const wasAddedField = nameWasAddedField(space);

  return (args: Input): PlannedMutation => {
    const input = asObject(args['input']);
    const topLevelRows = listTopLevelRows(space, spec, input);
    const tree = collectInputTree(topLevelRows, spaces);
    return {
      idempotencyKey: input['idempotencyKey'],
      rows: tree.rows,
      parse() {
        if (tree.rows.length > 1) new WriteSize().addInputs(tree.rows);
        return parseInputTree(tree, () => spec.parse(input, topLevelRows));
      },
      buildPayload({ rows, added: addedIndexes, bookmark }, firstRowIndex) {
        const payload: Record<string, unknown> = { bookmark };
        if (spec.bulk) payload[many] = rows?.slice(firstRowIndex, firstRowIndex + topLevelRows.length);
        else payload[one] = rows?.[firstRowIndex];

        if (spec.kind === 'upsert') {
          const wasAdded = topLevelRows.map((_, index) => addedIndexes.includes(firstRowIndex + index));
          payload[wasAddedField] = spec.bulk ? wasAdded : wasAdded[0];
        }
        return payload;
      },
    };
  };
}

/** The steps of the top-level rows, followed by the steps of each list of children. */
type StepLists = ReturnType<PlannedMutation['parse']>;

function buildMutationField(space: Space, spec: MutationSpec, spaces: readonly Space[]): SchemaMember {
  const plan = createPlanner(space, spec, spaces);
  // Tells how a write without children is encoded for the database: as a list of rows, or as one row.
  const origin = { kind: spec.bulk ? 'list' : 'row' } as const;
  const writtenSpaces = [space];
  const buildWrite = (stepLists: StepLists): Write => {
    const hasChildren = stepLists.length > 1;
    if (hasChildren) return createSequenceWrite(stepLists.map((steps) => ({ steps })));
    return { mode: 'client', origin, spaces: writtenSpaces, steps: stepLists[0] ?? [] };
  };

  return {
    requires: listMutationPermissions(space, spec),
    cost: { work: callCost },
    plan,
    async resolve(_source, args: Input, context: RecordContext, info) {
      // With `@transaction`, all mutations of the operation share one write.
      if (context.transaction !== null) return context.transaction.payloadOf(String(info.path.key), context);

      const planned = plan(args);
      let call: MutationCall;
      let stepLists: StepLists;
      try {
        // Reports an invalid idempotency key and invalid rows together.
        [call, stepLists] = parseBoth(() => beginMutation(planned, context, info), planned.parse);
      } catch (error) {
        // Outside a `@transaction`, the rows of this mutation are all rows of the write.
        const rowsToCheck = { rows: planned.rows, allRows: planned.rows };
        throw await addMissingReferenceErrors(error, rowsToCheck, context);
      }

      const written = await call.apply(buildWrite(stepLists));
      const firstRowIndex = 0;
      return planned.buildPayload(written, firstRowIndex);
    },
    checkArguments(args) {
      const { idempotencyKey, parse } = plan(args);
      const checkKey = (): void => {
        if (idempotencyKey != null) parseIdempotencyKey(idempotencyKey, 'input.idempotencyKey');
      };
      parseBoth(checkKey, parse);
    },
  };
}

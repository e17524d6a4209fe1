import {
  OperationTypeNode,
  type GraphQLCompositeType,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import type { SpaceNames } from '../../records/model/names.js';
import type { Space } from '../../records/model/space.js';
import { isList, isRequired, listFields, type Field } from './forms.js';
import { isDeclaredNameOfId } from './keys.js';
import { fieldSynonyms, findByName, normalizeName } from './vocabulary.js';

/* Finds the field that a client means by an unknown name. */

export interface Api {
  readonly schema: GraphQLSchema;
  readonly spaces: readonly Space[];
}

export interface IntendedField {
  readonly field: Field;
  /** What to write around the field: another field, or the type of an operation. */
  readonly within?: string;
  /** The subfield that the name asks for, such as `totalCount`. */
  readonly subfield?: Field | undefined;
}

interface RootPattern {
  /** Matches a normalized name in which `1` replaces the singular of a space, or `N` its plural. */
  readonly pattern: RegExp;
  readonly getName: (names: SpaceNames) => string;
  readonly subfield?: string;
}

const buildMutationPatterns = (verb: string, synonyms: string): readonly RootPattern[] => [
  { pattern: new RegExp(`^(${verb}|${synonyms})(N|many[1N]|Nmany)$`), getName: ({ types }) => verb + types },
  {
    pattern: new RegExp(`^(${verb}|${synonyms})(one)?[1N](one|bypk|byid)?$`),
    getName: ({ type }) => verb + type,
  },
];

const rootPatterns: readonly RootPattern[] = [
  ...buildMutationPatterns('add', 'create|insert|new'),
  ...buildMutationPatterns('update', 'edit|change|modify|patch|set'),
  ...buildMutationPatterns('remove', 'delete|destroy'),
  ...buildMutationPatterns('upsert', 'save|put'),
  { pattern: /^(get|find|fetch)?[1N]by(pk|id)$|^(get|find|fetch)(unique|one)?1$/, getName: ({ one }) => one },
  {
    pattern: /^(get|find|fetch|list|search|select)?(all|many|first)?[1N](list|connection|collection)?$/,
    getName: ({ many }) => many,
  },
  { pattern: /^count[1N]$|^[1N]count$/, getName: ({ many }) => many, subfield: 'totalCount' },
  { pattern: /^(aggregate|groupby)[1N]$|^[1N]aggregate$/, getName: ({ many }) => many, subfield: 'groups' },
  {
    pattern: /^(on)?[1N](added|created|updated|removed|deleted|change[ds]?|stream)$/,
    getName: ({ changed }) => changed,
  },
];

/** Matches a normalized name that asks for the leader. The group is set if the name asks for changes. */
const leaderPattern =
  /^(?:on|get|watch)?(?:current|new|whois)?(?:cluster|replicaset)?(?:leader|leadership|master|primary)(?:node|name|(change[ds]?|elected|elections?|update[ds]?))?$/;

const maxAlternatives = 3;
/** A search builds the type of each field, and `Query` can have a thousand fields. */
const maxSearchedWrappers = 100;

/** Returns the fields that the name can mean on this type, the most likely first. */
export function findIntendedFields(
  guess: string,
  parent: GraphQLCompositeType,
  api: Api,
): readonly IntendedField[] {
  const fields = listFields(parent);
  const name = isDeclaredNameOfId(guess, parent, api.spaces) ? 'id' : guess;
  const sibling = findByName(fields, name);
  if (sibling !== undefined) return [{ field: sibling }];

  const synonym = findByName(fields, name, fieldSynonyms);
  if (synonym !== undefined)
    return [{ field: synonym, subfield: findByName(listFields(synonym.type), name) }];

  const isRoot = Object.values(OperationTypeNode).some((type) => api.schema.getRootType(type) === parent);
  const renamed = isRoot ? guessRootField(guess, parent, api) : guessRelation(guess, parent);
  if (renamed !== null) return [renamed];

  // No mutation is suggested only because its result has a field of this name.
  if (parent === api.schema.getMutationType()) return [];
  return findNestedFields(name, fields).slice(0, isRoot ? 1 : maxAlternatives);
}

/** If the field is a space's query for one row or for a list, returns both queries. */
export function findQueryPair(
  { name }: Field,
  parent: GraphQLCompositeType,
  { spaces }: Api,
): { one: Field; many: Field } | null {
  const space = spaces.find(({ names }) => names.one === name || names.many === name);
  const fields = listFields(parent);
  const one = fields.find((field) => field.name === space?.names.one && field.args.some(isRequired));
  const many = fields.find((field) => field.name === space?.names.many);
  return one === undefined || many === undefined ? null : { one, many };
}

function guessRootField(
  guess: string,
  parent: GraphQLCompositeType,
  { schema, spaces }: Api,
): IntendedField | null {
  const misplaced = findRootField(guess, parent, schema);
  if (misplaced !== null) return misplaced;

  const normalized = normalizeName(guess);
  for (const { names } of spaces) {
    const shapes = [
      normalized.replace(normalizeName(names.many), 'N'),
      normalized.replace(normalizeName(names.one), '1'),
    ];
    const match = rootPatterns.find(({ pattern }) => shapes.some((shape) => pattern.test(shape)));
    if (match === undefined) continue;

    const found = findRootField(match.getName(names), parent, schema);
    if (found === null) continue;
    return { ...found, subfield: listFields(found.field.type).find(({ name }) => name === match.subfield) };
  }
  return guessLeaderField(normalized, parent, schema);
}

function guessLeaderField(
  normalized: string,
  parent: GraphQLCompositeType,
  schema: GraphQLSchema,
): IntendedField | null {
  const match = leaderPattern.exec(normalized);
  if (match === null) return null;

  const [, change] = match;
  const asksForChanges = change !== undefined || parent === schema.getSubscriptionType();
  const found = findRootField(asksForChanges ? 'leadershipChanged' : 'topology', parent, schema);
  if (found === null) return null;
  return { ...found, subfield: findByName(listFields(found.field.type), 'leader') };
}

function findRootField(
  name: string,
  parent: GraphQLCompositeType,
  schema: GraphQLSchema,
): IntendedField | null {
  for (const operation of Object.values(OperationTypeNode)) {
    const root = schema.getRootType(operation);
    const field = root == null ? undefined : findByName(listFieldsNamedLike(name, root), name);
    if (field === undefined) continue;
    if (root === parent) return { field };

    const isLiveQuery = operation === OperationTypeNode.QUERY && parent === schema.getSubscriptionType();
    return { field, within: isLiveQuery ? 'live' : operation };
  }
  return null;
}

/** Unlike `listFields`, it does not build the other fields of a root type. */
function listFieldsNamedLike(name: string, root: GraphQLObjectType): readonly Field[] {
  const fields = root.getFields();
  const normalized = normalizeName(name);
  return Object.keys(fields)
    .filter((candidate) => normalizeName(candidate) === normalized)
    .flatMap((candidate) => fields[candidate] ?? [])
    .filter(({ deprecationReason }) => deprecationReason == null);
}

/** Finds the relation for `departmentByDepartmentId` or `employees_aggregate`, and the rows of a payload for `returning`. */
function guessRelation(guess: string, parent: GraphQLCompositeType): IntendedField | null {
  const relations = listFields(parent).filter(({ type }) => listFields(type).length > 0);
  const asksForWrittenRows =
    parent.name.endsWith('Payload') && ['returning', 'affected_rows'].includes(guess);
  const stem = guess.replace(/(By[A-Z]\w*|Connection|List|_aggregate)$/, '');
  const field = asksForWrittenRows ? relations[0] : findByName(relations, stem);
  return field === undefined ? null : { field };
}

/** Finds a field that is selected one level too high. Single objects come before lists. */
function findNestedFields(guess: string, wrappers: readonly Field[]): readonly IntendedField[] {
  return wrappers
    .filter(({ args }) => !args.some(isRequired))
    .toSorted((first, second) => Number(isList(first.type)) - Number(isList(second.type)))
    .slice(0, maxSearchedWrappers)
    .flatMap((wrapper) => {
      const field = findByName(listFields(wrapper.type), guess);
      return field === undefined ? [] : [{ field, within: wrapper.name }];
    });
}

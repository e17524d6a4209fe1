import { getNamedType, isEnumType, type GraphQLSchema, type GraphQLType } from 'graphql';
import type { SlicedWork } from '../../base/slices.js';
import { assembleGatewaySchema } from '../../graphql/build-schema.js';
import { isRootTypeName } from '../../records/api/deferred-types.js';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import {
  listGraphqlNames,
  listScalarTypeNames,
  listSpaceGraphqlNames,
  snakeCase,
} from '../../records/model/names.js';
import { listDeclaredSpaces, listReadableFields, type Space } from '../../records/model/space.js';

/*
 * GraphQL names depend only on config.yaml. If two things want one name, one of them gives way and gets a trailing `_`, whichever was
 * served first. A request with a served name would then be invalid, or mean something else. This file compares the two schemas, and so
 * knows no kinds of conflicts.
 */

/** A field, an input field or an enum value. */
interface Member {
  readonly description?: string | null | undefined;
  readonly type?: GraphQLType;
  readonly args?: readonly { readonly name: string; readonly type: GraphQLType }[];
}

type Members = Readonly<Record<string, Member>>;

interface Schemas {
  readonly served: GraphQLSchema;
  readonly next: GraphQLSchema;
}

/** Returns a message for each space or field that takes a served name from its owner. */
export function* findTakenNames(
  before: readonly Space[],
  after: readonly Space[],
): SlicedWork<readonly string[]> {
  const changedSpaces = before.length === 0 ? [] : yield* listDoubtfulSpaces(before, after);
  if (changedSpaces.length === 0) return [];

  const served = yield* assembleGatewaySchema({ spaces: before });
  const next = yield* assembleGatewaySchema({ spaces: after });
  const servedRowTypes = new Set(before.map(({ names }) => names.type));
  const newRowTypes = changedSpaces
    .map(({ names }) => names.type)
    .filter((name) => !servedRowTypes.has(name));
  const schemas = { served, next };
  const takenNames = [
    ...(yield* findTakenTypes(schemas, newRowTypes)),
    ...(yield* findTakenMembers(schemas, { spaces: after, changedSpaces })),
  ];

  const namesByTaker = Map.groupBy(takenNames, (name) => describeTaker(name, changedSpaces).join('\n'));
  return [...namesByTaker].map(([taker, names]) => {
    const [path, remedy] = taker.split('\n');
    const more = names.length > maxListedNames ? ', …' : '';
    const listed = names.toSorted().slice(0, maxListedNames).join(', ') + more;
    return `${path}: takes a name that clients use for something else (${listed}); ${remedy}`;
  });
}

const maxListedNames = 5;

/** Returns a string with all from which the names of the types, root fields and relations of a space are derived. */
function describeOuterNames({ names, fields }: Space): string {
  const fieldsWithTypes = fields.filter(
    ({ enumName, references }) => enumName !== null || references !== null,
  );
  const fieldNames = fieldsWithTypes.map((field) => [
    field.graphqlName,
    field.enumName,
    field.references,
    field.inverse,
    field.inverseRow,
  ]);
  return JSON.stringify([names, fieldNames]);
}

/**
 * Returns the spaces that can take a served name. The two schemas of 400 spaces take over a second, which is too long for each saved
 * field. So a space that has only new plain fields is first tried alone.
 */
function* listDoubtfulSpaces(
  before: readonly Space[],
  after: readonly Space[],
): SlicedWork<readonly Space[]> {
  const servedSpaces = new Map(before.map((space) => [describeOuterNames(space), space]));
  const doubtfulSpaces: Space[] = [];
  for (const space of listDeclaredSpaces(after)) {
    const served = servedSpaces.get(describeOuterNames(space));
    const servedFields = new Set(served && listGraphqlNames(listReadableFields(served)));
    const hasNewField = listReadableFields(space).some(({ graphqlName }) => !servedFields.has(graphqlName));
    if (served === undefined || (hasNewField && (yield* hasContestedFieldName(space))))
      doubtfulSpaces.push(space);
  }
  return doubtfulSpaces;
}

/** True if a generated member, such as the filter `or`, gives way to a field of a space. */
function* hasContestedFieldName(space: Space): SlicedWork<boolean> {
  const otherFields = listReadableFields(space).filter(({ name }) => name !== 'id');
  const fields = [{ name: 'id', type: 'unsigned' }, ...otherFields.map(({ name, type }) => ({ name, type }))];
  const { spaces, problems } = parseDeclaration({ samples: { fields } });
  if (problems.length > 0) return true;

  const schema = yield* assembleGatewaySchema({ spaces });
  const typeNames = listTypeNames(schema).filter((name) => name.includes('Sample'));
  return typeNames.some((type) => Object.keys(getMembers(schema, type)).some((name) => name.endsWith('_')));
}

function getMembers(schema: GraphQLSchema, typeName: string): Members {
  const type = schema.getType(typeName);
  if (isEnumType(type)) return Object.fromEntries(type.getValues().map((value) => [value.name, value]));
  return type != null && 'getFields' in type ? type.getFields() : {};
}

const listTypeNames = (schema: GraphQLSchema): readonly string[] => Object.keys(schema.getTypeMap());
const trimName = (name: string): string => name.replace(/_+$/, '');

/** Returns the served types whose fields and arguments now have another type, because a newcomer has the name. */
function* findTakenTypes({ served, next }: Schemas, newRowTypes: readonly string[]): SlicedWork<Set<string>> {
  const servedTypes = new Set(listTypeNames(served));
  const yieldingTypes = listTypeNames(next).filter((name) => name.endsWith('_') && !servedTypes.has(name));
  // A whole space can give way to a new row type, by another singular: `findFallbackSingular` in declaration.ts.
  const contestedNames = new Set([...yieldingTypes.map(trimName), ...newRowTypes]);
  const isContested = (name: string) => contestedNames.has(trimName(name)) && next.getType(name) != null;
  const takenNames = new Set<string>();
  if (![...servedTypes].some(isContested)) return takenNames;

  for (const typeName of servedTypes) {
    const nextMembers = getMembers(next, typeName);
    for (const [name, member] of Object.entries(getMembers(served, typeName))) {
      const nextUses = listUsedTypes(nextMembers[`${name}_`] ?? nextMembers[name] ?? {});
      for (const [place, usedType] of listUsedTypes(member)) {
        const nextType = nextUses.get(place) ?? usedType;
        const hasGivenWay = trimName(nextType) === trimName(usedType) || newRowTypes.includes(usedType);
        if (nextType !== usedType && hasGivenWay && isContested(usedType)) takenNames.add(usedType);
      }
    }
    yield;
  }
  return takenNames;
}

/** Returns the names of the types of a member by their places: '' for the member itself, or the name of an argument. */
function listUsedTypes({ type, args = [] }: Member): ReadonlyMap<string, string> {
  const uses = type === undefined ? args : [{ name: '', type }, ...args];
  return new Map(uses.map((use) => [use.name, getNamedType(use.type).name]));
}

/** Returns the coordinates, such as `Query.node`, of the served members that now have a trailing `_`. */
function* findTakenMembers(
  { served, next }: Schemas,
  { spaces, changedSpaces }: { readonly spaces: readonly Space[]; readonly changedSpaces: readonly Space[] },
): SlicedWork<readonly string[]> {
  // The names of a space can get only into the root types, and into the types of that space and of the spaces that it refers to.
  const referredNames = new Set(
    changedSpaces.flatMap(({ fields }) => fields.map(({ references }) => references)),
  );
  const referredSpaces = spaces.filter(({ name }) => referredNames.has(name));
  const stems = [...changedSpaces, ...referredSpaces].map(({ names }) => names.type);
  const typeNames = listTypeNames(served).filter(
    (name) => isRootTypeName(name) || stems.some((stem) => name.includes(stem)),
  );
  const takenNames: string[] = [];
  for (const typeName of typeNames) {
    const servedMembers = getMembers(served, typeName);
    const nextMembers = getMembers(next, typeName);
    for (const name of Object.keys(servedMembers)) {
      const longerName = `${name}_`;
      if (!(longerName in nextMembers) || longerName in servedMembers) continue;
      const meaning = describeMeaning(servedMembers[name]);
      const hasMoved = describeMeaning(nextMembers[longerName]) === meaning;
      if (hasMoved && describeMeaning(nextMembers[name]) !== meaning) takenNames.push(`${typeName}.${name}`);
    }
    yield;
  }
  return takenNames;
}

/** Returns a string that stays the same if a member, or a type that it names, gives way. */
const describeMeaning = (member: Member | undefined): string =>
  `${String(member?.type)} ${member?.description}`.replaceAll('_', '');

/** Returns the path of the space or field that has a name after the release, and how it can leave that name to its owner. */
function describeTaker(
  name: string,
  changedSpaces: readonly Space[],
): readonly [path: string, remedy: string] {
  const [typeName = '', memberName] = name.split('.');
  for (const { name: spaceName, fields } of changedSpaces) {
    for (const { index, enumName } of fields) {
      if (enumName !== null && listScalarTypeNames({ name: enumName }).includes(name))
        return [
          `spaces.${spaceName}.fields[${index}]`,
          `give its enum another name, such as \`enum_name: ${enumName}Value\``,
        ];
    }
  }

  const isOfField = memberName !== undefined && !isRootTypeName(typeName);
  const owner = changedSpaces.find(({ names }) =>
    isOfField ? typeName.includes(names.type) : listSpaceGraphqlNames(names).includes(name),
  );
  const space = owner ?? changedSpaces.find(({ names }) => name.includes(names.type)) ?? changedSpaces[0];
  if (space === undefined) return ['spaces', 'choose another name'];
  if (isOfField) return [`spaces.${space.name}`, 'give the new field another name'];

  const key = name === `Query.${space.names.many}` ? 'plural' : 'singular';
  const suggestion = `${snakeCase(space.names.one)}_row${key === 'plural' ? 's' : ''}`;
  return [`spaces.${space.name}`, `give ${space.name} another name, such as \`${key}: ${suggestion}\``];
}

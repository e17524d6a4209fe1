import { privatePermissionsOf } from '../model/permissions.js';
import { findSpace, type Space, type SpaceField } from '../model/space.js';
import { graphqlFilterKeysOf, hasIdType, idFieldOf, type FilterKey } from '../query/filter-keys.js';
import { namedOperators, operatorsOf } from '../query/filter.js';
import { fieldTypeOf } from '../values/field-types.js';
import { historyOf, membersOf, type Feature, type Member } from './feature.js';
import { historyOfRelation, relationPermissionsOf } from './relations.js';
import { lines, text } from './sdl.js';

const allMatch = 'All conditions must match. Null is ignored.';

/** `EmployeeFilter`. Fields with the same GraphQL type share one input. */
export const filters: Feature = (space, { spaces }) => {
  const { type } = space.names;
  const keys = graphqlFilterKeysOf(space);
  const fields = [idFieldOf(space), ...keys.flatMap((key) => (key.kind === 'field' ? key.field : []))];
  return {
    shared: Object.fromEntries(fields.map((field) => [filterTypeOf(field), defineFilter(field)])),
    typeDefs: `${text(allMatch)} input ${type}Filter { ${lines(keys, (key) => defineKey(key, space, spaces))} }`,
    members: membersOf(keys, (key) => [`${type}Filter.${key.name}`, memberOf(key, space, spaces)]),
  };
};

function memberOf(key: FilterKey, space: Space, spaces: readonly Space[]): Member {
  if (key.kind === 'search') return { requires: privatePermissionsOf(space.search) };
  if (key.kind === 'relation')
    return { requires: relationPermissionsOf(key), ...historyOfRelation(key, spaces) };
  return key.kind === 'field'
    ? { requires: privatePermissionsOf([key.field]), ...historyOf(key.field) }
    : { requires: [] };
}

const filterTypeOf = (field: SpaceField): string =>
  `${field.isNullable ? 'Nullable' : ''}${fieldTypeOf(field).scalar.name}Filter`;

function defineFilter(field: SpaceField): string {
  const { scalar, operators: groups } = fieldTypeOf(field);
  const types = { value: scalar.name, list: `[${scalar.name}!]`, flag: 'Boolean' };
  const [own, isId] = [operatorsOf(field), hasIdType(field)];
  const operators = namedOperators.filter((one) => own.includes(one) || (isId && one.group === 'range'));
  const about = text(
    allMatch,
    groups.includes('text') ? 'Case-sensitive, unless the field has a collation.' : null,
    isId ? 'Ranges need an id that is one number, text or time.' : null,
  );
  return `
${about}
input ${filterTypeOf(field)} {
  ${lines(operators, ({ description, graphqlName, operand }) => `${text(description)} ${graphqlName}: ${types[operand]}`)}
}`;
}

function defineKey(key: FilterKey, { names, search }: Space, spaces: readonly Space[]): string {
  if (key.kind === 'field') {
    const about = key.field.collation === null ? null : 'Ignores case and accents.';
    return `${text(about)} ${key.name}: ${filterTypeOf(key.field)}`;
  }
  if (key.kind === 'relation') {
    const about = key.isList ? 'At least one of these rows matches.' : 'This row exists, and matches.';
    return `${text(about)} ${key.name}: ${findSpace(key.space, spaces).names.type}Filter`;
  }
  if (key.kind === 'search') {
    const fields = search.map(({ graphqlName }) => `\`${graphqlName}\``).join(' or ');
    const about = `All of these words occur in ${fields}, the last as a beginning. Ignores case and accents.`;
    return `${text(about)} ${key.name}: String`;
  }
  return {
    id: 'id: IDFilter',
    and: `"All of these filters match." ${key.name}: [${names.type}Filter!]`,
    or: `"At least one of these filters matches." ${key.name}: [${names.type}Filter!]`,
    not: `"This filter does not match." ${key.name}: ${names.type}Filter`,
  }[key.kind];
}

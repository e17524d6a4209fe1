import { listPermissionsToReveal, listRelationPermissions } from '../model/permissions.js';
import { findSpace, listReadableFields, type Space, type SpaceField } from '../model/space.js';
import { listGraphqlFilterKeys, hasIdType, getKeyAsIdField, type FilterKey } from '../query/filter-keys.js';
import { namedOperators, listFieldOperators } from '../query/filter.js';
import { getFieldType } from '../values/field-types.js';
import {
  buildFieldDeprecation,
  buildSchemaMembers,
  type GeneratedType,
  type SpaceFeature,
  type SchemaMember,
} from './feature.js';
import { buildRelationDeprecation } from './relations.js';
import { printLines, printDescription } from './sdl.js';

const allMustMatch = 'All conditions must match. To leave one out, omit it or its variable.';

/**
 * Adds the filter input of a space, such as `EmployeeFilter`. Its keys are the id, the fields, the relations, `search`, `and`, `or` and
 * `not`. Fields of one type share an input with the operators, such as `IntFilter`.
 */
export const filtersFeature: SpaceFeature = (space, { spaces }) => {
  const fields = listReadableFields(space).filter((field) => getFieldType(field).operators.length > 0);
  const operatorInputs = [getKeyAsIdField(space), ...fields].map(defineOperatorInput);

  function generate() {
    const keys = listGraphqlFilterKeys(space);
    return {
      definitions: printLines(keys, (key) => printFilterKey(key, space, spaces)),
      members: buildSchemaMembers(keys, (key) => [key.name, buildKeyMetadata(key, space, spaces)]),
    };
  }
  const name = space.names.supportTypes.filter;
  return [...operatorInputs, { keyword: 'input', name, description: allMustMatch, generate }];
};

/** Returns the permissions and the deprecation of a filter key. A filter reveals the values of the fields that it tests. */
function buildKeyMetadata(key: FilterKey, space: Space, spaces: readonly Space[]): SchemaMember {
  if (key.kind === 'search') return { requires: listPermissionsToReveal(space.search) };
  if (key.kind === 'relation')
    return { requires: listRelationPermissions(key), ...buildRelationDeprecation(key, spaces) };
  if (key.kind === 'field')
    return { requires: listPermissionsToReveal([key.field]), ...buildFieldDeprecation(key.field) };
  return { requires: [] };
}

function nameOperatorInput(field: SpaceField): string {
  const prefix = field.isNullable ? 'Nullable' : '';
  return `${prefix}${getFieldType(field).scalar.name}Filter`;
}

/** Defines the input type that has the operators for a field, such as `eq` and `in`. */
function defineOperatorInput(field: SpaceField): GeneratedType {
  let description = allMustMatch;
  if (getFieldType(field).operators.includes('text'))
    description += ' Case-sensitive, unless the field has a collation.';
  if (hasIdType(field)) description += ' Ranges require an id that is a single number, string or time.';
  const generate = () => ({ definitions: printOperators(field) });
  return { keyword: 'input', name: nameOperatorInput(field), description, generate };
}

function printOperators(field: SpaceField): string {
  const { scalar } = getFieldType(field);
  const fieldOperators = listFieldOperators(field);
  // All ids share one input, so that input has the range operators even if this id does not support them.
  const isId = hasIdType(field);
  const operators = namedOperators.filter(
    (operator) => fieldOperators.includes(operator) || (isId && operator.group === 'range'),
  );

  const operandTypes = { value: scalar.name, list: `[${scalar.name}!]`, flag: 'Boolean' };
  return printLines(
    operators,
    ({ description, graphqlName, operand }) =>
      `${printDescription(description)} ${graphqlName}: ${operandTypes[operand]}`,
  );
}

function printFilterKey(key: FilterKey, { names, search }: Space, spaces: readonly Space[]): string {
  if (key.kind === 'field') {
    const description = key.field.collation === null ? null : 'Ignores case and accents.';
    return `${printDescription(description)} ${key.name}: ${nameOperatorInput(key.field)}`;
  }
  if (key.kind === 'relation') {
    const description = key.hasMany
      ? 'At least one related row matches.'
      : 'The related row exists and matches.';
    return `${printDescription(description)} ${key.name}: ${findSpace(key.space, spaces).names.supportTypes.filter}`;
  }
  if (key.kind === 'search') {
    const fields = search.map(({ graphqlName }) => `\`${graphqlName}\``).join(' or ');
    const description = `Full-text search: all words must occur in ${fields}. The last word matches as a prefix. Ignores case and accents.`;
    return `${printDescription(description)} ${key.name}: String`;
  }

  const definitionsByKind = {
    id: 'id: IDFilter',
    and: `"All of these filters match." ${key.name}: [${names.supportTypes.filter}!]`,
    or: `"At least one of these filters matches." ${key.name}: [${names.supportTypes.filter}!]`,
    not: `"This filter does not match." ${key.name}: ${names.supportTypes.filter}`,
  };
  return definitionsByKind[key.kind];
}

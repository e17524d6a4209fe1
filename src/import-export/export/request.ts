import { Kind, type ArgumentNode } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { ArgumentCoercion } from '../../graphql/errors/coerce-arguments.js';
import { parseJson } from '../../base/json.js';
import { parsePageRequest, type ConnectionRequest } from '../../records/api/page.js';
import { findFieldByAnyName, toFormerField } from '../../records/model/former-names.js';
import type { SpaceField } from '../../records/model/space.js';
import { markInexactNumbers, parseUnrounded } from '../../records/values/json-numbers.js';
import type { FileJob } from '../file-job.js';

/** The options of an export, as parameters of the URL and as flags of the command. */
export const exportOptionNames = ['filter', 'order-by', 'columns', 'delimiter', 'decimal'] as const;

const jsonExamples = { filter: '{"id":{"in":["1","2"]}}', 'order-by': '{"field":"ID","direction":"DESC"}' };

/**
 * Parses the options `filter` and `order-by`. They are validated and authorized as arguments of the space's list query in GraphQL,
 * such as `employees(filter: $filter, orderBy: $orderBy)`.
 * @throws BadInputError for an invalid option, GraphQLHttpError for a missing permission
 */
export function parseExportQuery(job: FileJob): ConnectionRequest {
  const { space, schema, context } = job;
  const queryName = space.names.many;
  job.require(`Query.${queryName}`);

  const declaredArguments = schema.getQueryType()?.getFields()[queryName]?.args ?? [];
  const variables = parseExportVariables(job);
  const filterType = declaredArguments.find(({ name }) => name === 'filter')?.type;
  const unroundedFilter = parseUnrounded(job.parameters.get('filter') ?? '');
  if (filterType !== undefined)
    variables.filter = markInexactNumbers(variables.filter, unroundedFilter, filterType);
  const givenArguments = Object.keys(variables).map(createVariableArgument);

  const coercion = new ArgumentCoercion({ definitions: [], variables, hideSuggestions: true });
  const values = coercion.coerce(declaredArguments, givenArguments);
  const [error] = coercion.errors;
  if (error !== undefined) throw new BadInputError(error.field, error.reason, coercion.errors);

  for (const { name, type } of declaredArguments) job.requireInput(values[name], type);
  return parsePageRequest(space, values, context);
}

/** Returns the options `filter` and `order-by` as the variables of the list query, before their coercion. */
export function parseExportVariables(job: FileJob): Record<'filter' | 'orderBy', unknown> {
  return { filter: parseJsonOption(job, 'filter'), orderBy: parseJsonOption(job, 'order-by') };
}

/** Returns null if the option is missing or empty. */
function parseJsonOption({ parameters }: FileJob, name: keyof typeof jsonExamples): unknown {
  const value = parseJson(parameters.get(name) || 'null');
  if (value === undefined) throw new BadInputError(name, `must be JSON, such as ${jsonExamples[name]}`);
  return value;
}

/** Builds the syntax node for an argument that takes the variable of the same name: `filter: $filter`. */
function createVariableArgument(argumentName: string): ArgumentNode {
  const name = { kind: Kind.NAME, value: argumentName } as const;
  return { kind: Kind.ARGUMENT, name, value: { kind: Kind.VARIABLE, name } };
}

export interface ExportColumn {
  readonly field: SpaceField;
  /** The header: the GraphQL name of the field. A renamed field has its former name if the request uses that name. */
  readonly title: string;
}

/**
 * Parses the option `columns`, and drops duplicates. The default is all stored fields that the caller may read.
 * @throws BadInputError for an unknown field, GraphQLHttpError for a missing permission
 */
export function parseColumns(job: FileJob): readonly ExportColumn[] {
  const names = job.parameters.get('columns');
  if (!names) {
    const allowedFields = job.space.fields.filter((field) => job.allows(formatCoordinate(job, field)));
    return allowedFields.map((field) => ({ field, title: field.graphqlName }));
  }

  const columnsByTitle = new Map<string, ExportColumn>();
  for (const name of names.split(',')) {
    const column = parseColumn(job, name.trim());
    columnsByTitle.set(column.title, column);
  }
  return [...columnsByTitle.values()];
}

function parseColumn(job: FileJob, name: string): ExportColumn {
  const { space } = job;
  const derivedField = space.derived.find((field) => field.graphqlName === name || field.name === name);
  const field = derivedField ?? findFieldByAnyName(space, name);
  const advice = name.includes('.') ? ': for a related value, declare a derived field' : '';
  if (field === undefined)
    throw new BadInputError(
      'columns',
      `has ${JSON.stringify(name)}, which is no field of ${space.names.type}${advice}`,
    );
  job.require(formatCoordinate(job, field));

  const isCurrentName = name === field.graphqlName || name === field.name;
  const title = isCurrentName ? field.graphqlName : toFormerField(field).graphqlName;
  return { field, title };
}

/** Returns the name by which permissions know a field, such as `Employee.salary`. */
const formatCoordinate = ({ space }: FileJob, field: SpaceField): string =>
  `${space.names.type}.${field.graphqlName}`;

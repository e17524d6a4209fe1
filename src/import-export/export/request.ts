import { Kind, type ArgumentNode } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { ArgumentCoercion } from '../../graphql/errors/coerce-arguments.js';
import { parseJson } from '../../base/json.js';
import { parsePageRequest, type PageRequest } from '../../records/api/page.js';
import { findFieldByAnyName, formerOf } from '../../records/model/former-names.js';
import type { SpaceField } from '../../records/model/space.js';
import type { Transfer } from '../file-job.js';

/** The parameters of the URL, and the flags of the command. */
export const exportOptionNames = ['filter', 'order-by', 'columns', 'delimiter', 'decimal'] as const;

/** The filter and the order, as the list of the space takes them. @throws BadInputError, or like `Transfer.require` */
export function parseList(transfer: Transfer): PageRequest {
  const { space, schema, context } = transfer;
  const { many } = space.names;
  transfer.require(`Query.${many}`);
  const variables = { filter: jsonOf(transfer, 'filter'), orderBy: jsonOf(transfer, 'order-by') };
  const args = schema.getQueryType()?.getFields()[many]?.args ?? [];
  const coercion = new ArgumentCoercion({ definitions: [], variables, hideSuggestions: true });
  const values = coercion.coerce(args, Object.keys(variables).map(toArgument));
  const [error] = coercion.errors;
  if (error !== undefined) throw new BadInputError(error.field, error.reason, coercion.errors);
  for (const { name, type } of args) transfer.requireInput(values[name], type);
  return parsePageRequest(space, values, context);
}

function jsonOf({ parameters }: Transfer, name: keyof typeof examples): unknown {
  const value = parseJson(parameters.get(name) || 'null');
  if (value === undefined) throw new BadInputError(name, `must be JSON, such as ${examples[name]}`);
  return value;
}

const examples = { filter: '{"id":{"in":["1","2"]}}', 'order-by': '{"field":"ID","direction":"DESC"}' };

/** `filter: $filter` */
function toArgument(value: string): ArgumentNode {
  const name = { kind: Kind.NAME, value } as const;
  return { kind: Kind.ARGUMENT, name, value: { kind: Kind.VARIABLE, name } };
}

export interface Column {
  readonly field: SpaceField;
  /** The header of the column: the field's name as the request spells it, present or former. */
  readonly title: string;
}

/** The chosen fields; by default, all that the caller may select. Throws like `parseList`. */
export function parseColumns(transfer: Transfer): readonly Column[] {
  const { space } = transfer;
  const coordinateOf = ({ graphqlName }: SpaceField) => `${space.names.type}.${graphqlName}`;
  const given = transfer.parameters.get('columns');
  if (!given) {
    const allowed = space.fields.filter((field) => transfer.allows(coordinateOf(field)));
    return allowed.map((field) => ({ field, title: field.graphqlName }));
  }
  const chosen = given.split(',').map((text): Column => {
    const name = text.trim();
    const field = findFieldByAnyName(space, name);
    if (field === undefined)
      throw new BadInputError(
        'columns',
        `has ${JSON.stringify(name)}, which is no field of ${space.names.type}`,
      );
    transfer.require(coordinateOf(field));
    const isPresent = name === field.graphqlName || name === field.name;
    return { field, title: (isPresent ? field : formerOf(field)).graphqlName };
  });
  return [...new Map(chosen.map((column) => [column.title, column])).values()];
}

import { Kind, type ArgumentNode } from 'graphql';
import { BadInputError } from '../../errors.js';
import { ArgumentCoercion } from '../../graphql/errors/coerce-arguments.js';
import { parseJson } from '../../json.js';
import { parsePageRequest, type PageRequest } from '../../records/api/page.js';
import type { SpaceField } from '../../records/model/space.js';
import type { Transfer } from '../transfer.js';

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

/** The chosen fields; by default, all that the caller may select. Throws like `parseList`. */
export function parseColumns(transfer: Transfer): readonly SpaceField[] {
  const { fields, names } = transfer.space;
  const coordinateOf = ({ graphqlName }: SpaceField) => `${names.type}.${graphqlName}`;
  const allowed = fields.filter((field) => transfer.allows(coordinateOf(field)));
  const given = transfer.parameters.get('columns');
  if (!given) return allowed;
  const chosen = given.split(',').map((text) => {
    const name = text.trim();
    const field =
      fields.find((each) => each.graphqlName === name) ?? fields.find((each) => each.name === name);
    if (field === undefined)
      throw new BadInputError('columns', `has ${JSON.stringify(name)}, which is no field of ${names.type}`);
    transfer.require(coordinateOf(field));
    return field;
  });
  return [...new Set(chosen)];
}

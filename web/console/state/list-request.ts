import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { Address, FilterText } from './address.js';
import { inputOf } from './inputs.js';
import { fieldTitle, parseValue, problemOf } from './values.js';

const pageSize = 10;

/** The variables of the query for a page, without `read`. Pure. */
export function variablesOf(space: SpaceDescription, { filter, order, direction, after, before }: Address) {
  return {
    ...(before === '' ? { first: pageSize, ...(after !== '' && { after }) } : { last: pageSize, before }),
    filter: filterOf(space, filter),
    orderBy: { field: order, direction },
  };
}

/** Reads from followers include the bookmark of the last mutation, so that they return the user's own writes. Pure. */
export function readOptionsOf({ read, node }: Address, bookmark: string | null) {
  const isFollower = node !== '' || read === 'REPLICA';
  return {
    ...(node === '' ? { consistency: read } : { node }),
    ...(isFollower && bookmark !== null && { bookmark }),
  };
}

/** An input of the filter form. */
export interface FilterInput {
  readonly key: string;
  readonly label: string;
  readonly field: FieldDescription;
  /** The operator in GraphQL. */
  readonly operator: 'contains' | 'eq' | 'gte' | 'lte';
}

/** Texts by a part, numbers and times by a range, others by their value. Pure. */
export const filterInputsOf = ({ fields }: SpaceDescription): readonly FilterInput[] =>
  fields
    .filter(({ isReadable, isFilterable }) => isReadable && isFilterable)
    .flatMap((field): readonly FilterInput[] => {
      const { filter } = inputOf(field);
      const title = fieldTitle(field);
      const input = (operator: FilterInput['operator'], label: string) => ({
        key: filterKey(field.name, operator),
        label,
        field,
        operator,
      });
      if (filter === 'part') return [input('contains', `${title} contains`)];
      if (filter === 'range') return [input('gte', `${title} from`), input('lte', `${title} to`)];
      return [input('eq', title)];
    });

export const filterKey = (field: string, operator: FilterInput['operator']): string => `${field}-${operator}`;

/** Why typed values cannot be sent, by the key of their input. Pure. */
export const filterProblemsOf = (space: SpaceDescription, text: FilterText): FilterText =>
  Object.fromEntries(
    Object.entries(text).flatMap(([key, typed]) => {
      const field = filterInputsOf(space).find((input) => input.key === key)?.field;
      if (field === undefined) return [[key, `The filter ${key} does not exist, or needs a permission.`]];
      const isValid = typed === '' || parseValue(typed, field) !== null;
      return isValid ? [] : [[key, `${fieldTitle(field)}: ${problemOf(field, typed)}`]];
    }),
  );

function filterOf(space: SpaceDescription, text: FilterText): object {
  const filter: Record<string, Record<string, unknown>> = {};
  for (const { key, field, operator } of filterInputsOf(space)) {
    const typed = text[key] ?? '';
    const value = typed === '' ? null : parseValue(typed, field);
    if (value !== null) filter[field.name] = { ...filter[field.name], [operator]: value };
  }
  return filter;
}

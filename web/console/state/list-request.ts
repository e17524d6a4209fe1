import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { inputOf } from './inputs.js';
import { fieldTitle, parseValue, problemOf } from './values.js';

/** The consistency of a read, or the node to read from. */
export type ReadSource = 'LEADER' | 'LINEARIZABLE' | 'REPLICA' | { readonly node: string };

/** The typed filter values, by the key of their input. */
export type FilterText = Readonly<Record<string, string>>;

/** The start of the list, or a cursor of the current page. */
export type PageStart =
  { readonly kind: 'start' } | { readonly kind: 'after' | 'before'; readonly cursor: string };

export interface ListRequest {
  readonly space: SpaceDescription;
  readonly source: ReadSource;
  readonly filter: FilterText;
  /** The value of `orderBy.field`. */
  readonly field: string;
  readonly direction: 'ASC' | 'DESC';
  readonly start: PageStart;
}

export const firstRequest = (space: SpaceDescription): ListRequest => ({
  space,
  source: 'LEADER',
  filter: {},
  field: 'ID',
  direction: 'ASC',
  start: { kind: 'start' },
});

const pageSize = 10;

/**
 * The variables of the query. Reads from followers include the bookmark of the last mutation, so that they return the
 * user's own writes. Pure.
 */
export function variablesOf(
  { space, source, filter, field, direction, start }: ListRequest,
  bookmark: string | null,
) {
  return {
    ...pageOf(start),
    filter: filterOf(space, filter),
    orderBy: { field, direction },
    read: readOf(source, bookmark),
  };
}

function pageOf(start: PageStart) {
  switch (start.kind) {
    case 'start':
      return { first: pageSize };
    case 'after':
      return { first: pageSize, after: start.cursor };
    case 'before':
      return { last: pageSize, before: start.cursor };
    default:
      return start satisfies never;
  }
}

function readOf(source: ReadSource, bookmark: string | null) {
  if (source === 'LEADER' || source === 'LINEARIZABLE') return { consistency: source };
  return {
    ...(source === 'REPLICA' ? { consistency: source } : source),
    ...(bookmark !== null && { bookmark }),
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
    .slice(1)
    .filter(({ isReadable }) => isReadable)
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
      if (filter === 'range') return [input('gte', `${title} from`), input('lte', 'to')];
      return [input('eq', title)];
    });

export const filterKey = (field: string, operator: FilterInput['operator']): string => `${field}-${operator}`;

/** Why typed values cannot be sent, by the key of their input. Pure. */
export const filterProblemsOf = (space: SpaceDescription, text: FilterText): FilterText =>
  Object.fromEntries(
    filterInputsOf(space).flatMap(({ key, field }) => {
      const typed = text[key] ?? '';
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

export const isFiltered = (filter: FilterText): boolean => Object.values(filter).some((text) => text !== '');

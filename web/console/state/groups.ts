import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { Operation } from '../graphql/operations.js';
import { isInvalid, type Row, type Value, valueOf } from '../graphql/records.js';
import { type Address, type Condition, ungrouped } from './address.js';
import { filterFieldsOf, filterOfCondition } from './conditions.js';
import { fieldTitle, formatValue, inputText, isNumber } from './values.js';

/* The groups of a list. All functions are pure. */

export const groupsPerPage = 100;

type Described<Item> = Omit<Item, 'field'> & { readonly field: FieldDescription; readonly title: string };
export type GroupKey = Described<SpaceDescription['groups']['keys'][number]>;
export type NumberField = Described<SpaceDescription['groups']['numbers'][number]>;
export type Measure = 'count' | 'sum' | 'average';

/** What the address has chosen, among what the space offers. */
export interface Grouping {
  readonly keys: readonly GroupKey[];
  readonly numbers: readonly NumberField[];
  /** Undefined if the space has none. */
  readonly key: GroupKey | undefined;
  readonly number: NumberField | undefined;
  readonly measure: Measure;
  readonly rank: 'value' | 'size';
}

export interface Totals {
  readonly count: number;
  readonly sum?: { readonly value: Value };
  readonly average?: { readonly value: Value };
}

export interface Group extends Totals {
  readonly by: Row;
}

export interface Groups {
  readonly all: readonly Totals[];
  readonly groups?: readonly Group[];
}

export function groupingOf({ groups, fields, upsertKeys }: SpaceDescription, address: Address): Grouping {
  const withField = <Item extends { readonly field: string }>(item: Item) =>
    fields
      .filter(({ name }) => name === item.field)
      .map((field) => ({ ...item, field, title: fieldTitle(field) }));
  const keys = groups.keys
    .flatMap(withField)
    .map((key) => (key.period === null ? key : { ...key, title: `${key.title}: ${key.period}` }));
  const numbers = groups.numbers.flatMap(withField).filter(({ field }) => !field.isKey);
  const key = keys.find(({ name }) => name === address.groups) ?? keys.find(hasFewValues) ?? keys[0];
  const [kind, numberName] = address.measure.split('-');
  const measured = numbers.find(({ name }) => name === numberName);
  const measure = measured !== undefined && (kind === 'sum' || kind === 'average') ? kind : 'count';
  const isOrdinal = key !== undefined && (['day', 'time'].includes(key.field.input) || isNumber(key.field));
  const rank = address.rank === 'value' || (address.rank === '' && isOrdinal) ? 'value' : 'size';
  // A unique number names its row: its sum means nothing.
  const amount = numbers.find(({ field }) => !upsertKeys.some((names) => names.includes(field.name)));
  return { keys, numbers, key, number: measured ?? amount, measure, rank };
}

const hasFewValues = ({ field: { values, relation, input }, period }: GroupKey): boolean =>
  values !== null || relation !== null || input === 'boolean' || period === 'month';

/** Reads the totals of all rows, and one group more than the page has. */
export function groupsOperation(
  { type, many }: SpaceDescription,
  { key, number, measure, rank }: Grouping,
): Operation<{ readonly list: Groups }, object> {
  const value = `{ value: ${number?.field.name} }`;
  const totals = number === undefined ? 'count' : `count sum ${value} average ${value}`;
  const relation = key?.field.relation ?? null;
  const related = relation === null ? '' : `${relation.name} { id ${relation.labelFields.join(' ')} }`;
  const order =
    rank === 'value'
      ? ''
      : `orderBy: { ${measure}: ${measure === 'count' ? 'true' : number?.name}, direction: DESC }`;
  const groups = `groups(by: [${key?.name}], first: ${groupsPerPage + 1}, offset: $offset, ${order}) { by { ${key?.graphqlName} ${related} } ${totals} }`;
  const name = `${type}Groups`;
  return {
    name,
    text: `query ${name}($filter: ${type}Filter, $read: ReadOptions, ${key === undefined ? '' : '$offset: Int'}) { list: ${many}(first: 1, filter: $filter, read: $read) { all: groups { ${totals} } ${key === undefined ? '' : groups} } }`,
  };
}

export function labelOfGroup({ by }: Group, { field, period, graphqlName }: GroupKey): string {
  const value = valueOf(by, graphqlName);
  if (value === null) return isInvalid(by, { ...field, name: graphqlName }) ? 'invalid value' : 'No value';
  if (value === '') return 'Empty text';
  return period === null ? formatValue(by, field) : String(value);
}

/** True if the address cannot have one more condition that all rows must match. */
export const matchesAny = ({ match, filter }: Address): boolean => match === 'any' && filter.length > 1;

/** The list with only the rows of a group. Null if no filter of the console can select them. */
export function rowsOfGroup(
  group: Group,
  { key, space, address }: { key: GroupKey; space: SpaceDescription; address: Address },
): Address | null {
  const added = conditionsOf(group, key);
  const fields = filterFieldsOf(space, []);
  if (matchesAny(address) || isInvalid(group.by, { ...key.field, name: key.graphqlName })) return null;
  if (added.some((condition) => filterOfCondition(fields, condition) === null)) return null;
  return { ...address, ...ungrouped, match: 'all', filter: [...address.filter, ...added] };
}

function conditionsOf({ by }: Group, { field, period, graphqlName }: GroupKey): readonly Condition[] {
  const condition = (operator: string, text: string) => ({ path: field.name, operator, text });
  const value = valueOf(by, graphqlName);
  if (value === null) return [condition('empty', '')];
  if (period === null) return [condition('eq', inputText(by, field))];
  const [year = 0, month = 1, day = 1] = String(value).split('-').map(Number);
  const startOf = (later: number) => {
    const after = (unit: typeof period) => (unit === period ? later : 0);
    const date = new Date(0);
    date.setUTCFullYear(year + after('year'), month - 1 + after('month'), day + after('day'));
    return date.toISOString().slice(0, field.input === 'day' ? 10 : 16);
  };
  return [condition('gte', startOf(0)), condition('lt', startOf(1))];
}

export const measureOf = (totals: Totals, measure: Measure): number =>
  Number(measure === 'count' ? totals.count : (totals[measure]?.value ?? 0));

/** Where each bar begins, and its length, in percent. Bars begin at zero: negative ones go to the left. */
export function barsOf(values: readonly number[]): readonly { x: number; width: number }[] {
  const finite = values.map((value) => (Number.isFinite(value) ? value : 0));
  const lowest = Math.min(0, ...finite);
  const range = Math.max(0, ...finite) - lowest || 1;
  return finite.map((value) => ({
    x: ((Math.min(value, 0) - lowest) / range) * 100,
    width: (Math.abs(value) / range) * 100,
  }));
}

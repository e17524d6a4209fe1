import { listColumns, type FieldDescription, type SpaceDescription, camelCaseToWords } from '../../spaces.js';
import type { TypedOperation } from '../graphql/operations.js';
import { hasInvalidStoredValue, type ApiRow, type CellValue, getScalarValue } from '../graphql/records.js';
import { type ConsoleAddress, type AddressCondition, ungrouped } from './address.js';
import { listFilterFields, buildConditionFilter } from './conditions.js';
import { findPeriodRange, formatHourAt } from './periods.js';
import { formatFieldTitle, formatValue, formatInputText, hasNumberInput } from './values.js';

/*
 * The logic of the Groups view, which aggregates the rows of a space like GROUP BY, and draws a bar for each group. An address is the
 * navigation state in the URL, which includes the filter and the choices of this view.
 */

export const groupsPerPage = 100;

/** An item whose field name is replaced by the description of the field, and that has a title to display. */
type WithField<Item> = Omit<Item, 'field'> & { readonly field: FieldDescription; readonly title: string };
/** A key, which is a field to group by. If `period` is not null, dates are grouped by that period, such as their month. */
export type GroupKeyChoice = WithField<SpaceDescription['groups']['keys'][number]>;
/** A field that has a sum and an average. */
export type NumberField = WithField<SpaceDescription['groups']['numbers'][number]>;
/** The aggregate that the bars show. */
export type Measure = 'count' | 'sum' | 'average';

/** The keys and number fields that a space offers, and the current choice among them. */
export interface GroupingChoice {
  readonly keys: readonly GroupKeyChoice[];
  readonly numbers: readonly NumberField[];
  /** The chosen key; undefined if the space offers no key. */
  readonly key: GroupKeyChoice | undefined;
  /** The field whose sum and average are shown; undefined if no field is suitable. */
  readonly number: NumberField | undefined;
  readonly measure: Measure;
  /** The order of the groups: by the value of the key, or by the size of the measure. */
  readonly rank: 'value' | 'size';
  /** The time zone in which the periods of a time begin, such as `Europe/Berlin`. */
  readonly timeZone: string;
}

export interface GroupTotals {
  readonly count: number;
  readonly sum?: { readonly value: CellValue };
  readonly average?: { readonly value: CellValue };
}

export interface AggregatedGroup extends GroupTotals {
  /** The value of the key that the rows of the group share, under the `graphqlName` of the key. */
  readonly by: ApiRow;
}

export interface GroupsQueryResult {
  /** The totals over all rows, as a single group. */
  readonly all: readonly GroupTotals[];
  /** Missing if there is no key to group by. */
  readonly groups?: readonly AggregatedGroup[];
}

interface GroupingOptions {
  readonly timeZone?: string;
  /** Some rows of the list, by which the default key is chosen. */
  readonly sample?: readonly ApiRow[];
}

/** Resolves the choices of an address against a space. Missing and unknown choices get defaults. */
export function resolveGroupingChoice(
  space: SpaceDescription,
  address: ConsoleAddress,
  { timeZone = 'UTC', sample = [] }: GroupingOptions = {},
): GroupingChoice {
  const keys = attachFields(space.groups.keys, space).map(withPeriodInTitle);
  const requestedKey = keys.find(({ name }) => name === address.groups);
  const key = requestedKey ?? chooseDefaultKey(keys, sample);

  // `address.measure` is empty, or has the form `sum-TOTAL`.
  const [aggregate, numberName] = address.measure.split('-');
  const numbers = attachFields(space.groups.numbers, space).filter(({ field }) => !field.isKey);
  const requestedNumber = numbers.find(({ name }) => name === numberName);
  const isSumOrAverage = aggregate === 'sum' || aggregate === 'average';
  const measure = requestedNumber !== undefined && isSumOrAverage ? aggregate : 'count';

  // The default number field must not be part of a unique key (`upsertKeys`): the sum of identifiers means nothing.
  const uniqueKeyFields = space.upsertKeys.flat();
  const number =
    requestedNumber ?? numbers.find(({ field }) => isAmount(field) && !uniqueKeyFields.includes(field.name));

  return { keys, numbers, key, number, measure, rank: chooseRank(address.rank, key), timeZone };
}

/** Looks up the field that each item names. Items with an unknown field are dropped. */
function attachFields<Item extends { readonly field: string }>(
  items: readonly Item[],
  space: SpaceDescription,
): WithField<Item>[] {
  return items.flatMap((item) => {
    const field = listColumns(space).find(({ name }) => name === item.field);
    return field === undefined ? [] : [{ ...item, field, title: formatFieldTitle(field) }];
  });
}

function withPeriodInTitle(key: GroupKeyChoice): GroupKeyChoice {
  if (key.period === null) return key;
  // The title of a time names UTC, which is not the zone of its periods.
  const title = formatFieldTitle({ ...key.field, input: 'day' });
  return { ...key, title: `${title}: ${key.period}` };
}

/** True if the groups depend on the time zone. A date is the same in all zones. */
export const dependsOnTimeZone = ({ field, period }: GroupKeyChoice): boolean =>
  field.input === 'time' && period !== null;

/** A chart with this many bars fits the window. */
const maxFewGroups = 12;

/** Returns a key that probably yields few groups, but more than one. */
function chooseDefaultKey(
  keys: readonly GroupKeyChoice[],
  sample: readonly ApiRow[],
): GroupKeyChoice | undefined {
  const countValues = ({ field, period }: GroupKeyChoice) => {
    const values = sample.map((row) => String(getScalarValue(row, field.name)));
    const groups = period === 'year' ? values.map((date) => date.slice(0, 4)) : values;
    return new Set(groups).size;
  };
  const splitsIntoFew = (key: GroupKeyChoice) => {
    const count = countValues(key);
    return count > 1 && count <= maxFewGroups && count < sample.length;
  };

  const categories = keys.filter(({ field }) => field.values !== null || field.input === 'boolean');
  const references = keys.filter(({ field }) => field.relation !== null);
  const strings = keys.filter(({ field }) => field.type === 'String');
  const years = keys.filter(({ period }) => period === 'year');
  const openKeys = [...references, ...strings, ...years];
  const declaredChoices = keys.filter((key) => categories.includes(key) || references.includes(key));
  const candidates = [
    ...[...declaredChoices, ...strings, ...years].filter(splitsIntoFew),
    ...categories,
    ...openKeys.toSorted((a, b) => countValues(a) - countValues(b)),
  ];
  return candidates[0] ?? keys[0];
}

const amountWords =
  /\b(amount|balance|budget|cost|count|gross|hours|pay|profit|quantity|revenue|salary|sales|stock|total)\b/;

/** True if the name says that the values add up, unlike ages, years or ratings. Other fields are summed only on request. */
export const isAmount = ({ name }: FieldDescription): boolean => amountWords.test(camelCaseToWords(name));

const canLackValues = ({ field }: GroupKeyChoice | NumberField) =>
  field.hiddenWith !== undefined || field.omitsHidden === true;

/** Says what the chart lacks because of row-level rules. Empty if no rule can hide a value of its fields. */
export function describeHiddenValues({ key, number }: GroupingChoice): string {
  const sentences: string[] = [];
  if (number !== undefined && canLackValues(number))
    sentences.push(`Sums and averages of ${number.title} leave out the values that are hidden from you.`);
  if (key !== undefined && canLackValues(key))
    sentences.push(`In the groups by ${key.title}, a value that is hidden from you counts as missing.`);
  return sentences.join(' ');
}

/** Returns the requested order of the groups. By default, dates and numbers are ordered by value, and other keys by size. */
function chooseRank(requestedRank: string, key: GroupKeyChoice | undefined): GroupingChoice['rank'] {
  if (requestedRank === 'value') return 'value';
  if (requestedRank !== '') return 'size';
  if (key === undefined) return 'size';

  const hasNaturalOrder = ['day', 'time'].includes(key.field.input) || hasNumberInput(key.field);
  return hasNaturalOrder ? 'value' : 'size';
}

/** Builds the query for the totals of all rows, and for one page of groups. */
export function buildGroupsQuery(
  { type, many, supportTypes }: SpaceDescription,
  grouping: GroupingChoice,
): TypedOperation<{ readonly list: GroupsQueryResult }, object> {
  const { key, number } = grouping;
  const offsetVariable = key === undefined ? '' : '$offset: Int';
  const variables = `$filter: ${supportTypes.filter}, $read: ReadOptions, ${offsetVariable}`;

  const groups = key === undefined ? '' : buildGroupsSelection(key, grouping);
  const selection = `all: groups { ${buildTotalsSelection(number)} } ${groups}`;

  const name = `${type}Groups`;
  return {
    name,
    text: `query ${name}(${variables}) { list: ${many}(first: 1, filter: $filter, read: $read) { ${selection} } }`,
  };
}

function buildTotalsSelection(number: NumberField | undefined): string {
  if (number === undefined) return 'count';
  const value = `{ value: ${number.field.name} }`;
  return `count sum ${value} average ${value}`;
}

/** Builds the GraphQL selection for a page of groups. It asks for one extra group, to learn whether there is a next page. */
function buildGroupsSelection(
  key: GroupKeyChoice,
  { number, measure, rank, timeZone }: GroupingChoice,
): string {
  // The order is `{ count: true }`, or names a field: `{ sum: TOTAL }`. Without `orderBy`, groups are sorted by their key.
  const orderOperand = measure === 'count' ? 'true' : number?.name;
  const orderBy = rank === 'value' ? '' : `orderBy: { ${measure}: ${orderOperand}, direction: DESC }`;
  const zone = dependsOnTimeZone(key) ? `timeZone: ${JSON.stringify(timeZone)}` : '';
  const groupArguments = `by: [${key.name}], ${zone} first: ${groupsPerPage + 1}, offset: $offset, ${orderBy}`;

  const { relation } = key.field;
  const relatedRow = relation === null ? '' : `${relation.name} { id ${relation.labelFields.join(' ')} }`;
  return `groups(${groupArguments}) { by { ${key.graphqlName} ${relatedRow} } ${buildTotalsSelection(number)} }`;
}

/** True if the stored value that the rows of the group share does not fit the type of the field. */
const hasInvalidKey = (group: AggregatedGroup, key: GroupKeyChoice): boolean =>
  hasInvalidStoredValue(group.by, { ...key.field, name: key.graphqlName });

export function formatGroupLabel(group: AggregatedGroup, key: GroupKeyChoice, timeZone: string): string {
  const value = getScalarValue(group.by, key.graphqlName);
  if (value === null) return hasInvalidKey(group, key) ? 'invalid value' : 'No value';
  if (value === '') return 'Empty text';
  if (key.period === 'hour') return formatHourAt(Date.parse(String(value)), timeZone);
  return key.period === null ? formatValue(group.by, key.field) : String(value);
}

/** True if the address joins several conditions with OR. A further condition then cannot narrow the list. */
export const hasOrFilter = ({ match, filter }: ConsoleAddress): boolean =>
  match === 'any' && filter.length > 1;

interface GroupContext {
  readonly key: GroupKeyChoice;
  readonly space: SpaceDescription;
  readonly address: ConsoleAddress;
  readonly timeZone: string;
}

/** Returns the address that lists only the rows of a group. Null if no filter of the console can select these rows. */
export function buildGroupRowsAddress(
  group: AggregatedGroup,
  { key, space, address, timeZone }: GroupContext,
): ConsoleAddress | null {
  const conditions = buildGroupConditions(group, key, timeZone);
  if (hasOrFilter(address) || hasInvalidKey(group, key)) return null;

  // The conditions are on a field of this space, so no related spaces are needed.
  const fields = listFilterFields(space, []);
  const canFilter = conditions.every((condition) => buildConditionFilter(fields, condition) !== null);
  if (!canFilter) return null;

  return { ...address, ...ungrouped, match: 'all', filter: [...address.filter, ...conditions] };
}

/** Returns the conditions that select the rows of a group. A period becomes a range of dates. */
function buildGroupConditions(
  { by }: AggregatedGroup,
  { field, period, graphqlName }: GroupKeyChoice,
  timeZone: string,
): readonly AddressCondition[] {
  const path = field.name;
  const value = getScalarValue(by, graphqlName);
  if (value === null) return [{ path, operator: 'empty', text: '' }];
  if (period === null) return [{ path, operator: 'eq', text: formatInputText(by, field) }];

  // The input of a time is in UTC, and can omit zero seconds.
  const isDate = field.input === 'day';
  const format = (time: Date) => time.toISOString().replace(isDate ? /T.*/ : /(:00)?\.000Z$/, '');
  const { start, end } = findPeriodRange(String(value), period, isDate ? 'UTC' : timeZone);
  return [
    { path, operator: 'gte', text: format(start) },
    { path, operator: 'lt', text: format(end) },
  ];
}

/** Returns the number that the bar of a group shows. A missing sum or average counts as 0. */
export function getMeasuredValue(totals: GroupTotals, measure: Measure): number {
  const value = measure === 'count' ? totals.count : totals[measure]?.value;
  return Number(value ?? 0);
}

/** Returns the left edge and the width of each bar, in percent of the chart. Bars start at zero, and negative bars extend to the left. */
export function layOutBars(values: readonly number[]): readonly { x: number; width: number }[] {
  const finiteValues = values.map((value) => (Number.isFinite(value) ? value : 0));
  const lowest = Math.min(0, ...finiteValues);
  const highest = Math.max(0, ...finiteValues);
  const range = highest === lowest ? 1 : highest - lowest;

  return finiteValues.map((value) => ({
    x: ((Math.min(value, 0) - lowest) / range) * 100,
    width: (Math.abs(value) / range) * 100,
  }));
}

import { getScalarValue } from '../graphql/records.js';
import {
  type AggregatedGroup,
  type GroupingChoice,
  type GroupKeyChoice,
  type GroupTotals,
  formatGroupLabel,
  groupsPerPage,
} from './groups.js';
import { formatPeriodIndex, type Period, toPeriodIndex } from './periods.js';

/* The lines of a chart: the groups that the gateway has formed, and the periods between them in which there are no rows. */

export interface ChartLine {
  readonly label: string;
  readonly totals: GroupTotals;
  /** Null for one or several empty periods. */
  readonly group: AggregatedGroup | null;
}

/** The number of empty periods on a page that get a line each. It is enough for the days of a year. */
const maxEmptyPeriods = 366;

const emptyTotals: GroupTotals = { count: 0, sum: { value: 0 } };

/** A run of empty periods. `first` is the index of its first period. */
interface Gap {
  readonly first: number;
  readonly length: number;
}

/**
 * Returns the lines for one page of groups. `groups` ends with the first group of the next page, if there is one, so the empty periods
 * between two pages are on the first of them. If there are too many empty periods, each of the longest gaps gets a single line.
 */
export function listChartLines(
  groups: readonly AggregatedGroup[],
  { key, rank, timeZone }: GroupingChoice,
): readonly ChartLine[] {
  if (key === undefined) return [];
  const lines = groups
    .slice(0, groupsPerPage)
    .map((group): ChartLine => ({ label: formatGroupLabel(group, key, timeZone), totals: group, group }));

  const period = key.field.input === 'day' ? (key.period ?? 'day') : key.period;
  if (period === null || rank !== 'value') return lines;

  const gaps = findGaps(groups, key, period);
  const longestListedGap = chooseLongestListedGap(gaps);
  const format = (index: number) => formatPeriodIndex(index, period, timeZone);
  return lines.flatMap((line, position) => {
    const gap = gaps[position];
    if (gap === undefined) return [line];
    const labels = gap.length > longestListedGap ? [formatGap(gap, format)] : listGapLabels(gap, format);
    return [line, ...labels.map((label) => ({ label, totals: emptyTotals, group: null }))];
  });
}

/** Returns the gap after each group. A group without a value, and the last group, have a gap of length 0. */
function findGaps(groups: readonly AggregatedGroup[], key: GroupKeyChoice, period: Period): readonly Gap[] {
  const indexes = groups.map(({ by }) => {
    const name = getScalarValue(by, key.graphqlName);
    return name === null ? Number.NaN : toPeriodIndex(String(name), period);
  });
  return indexes.map((index, position) => {
    const length = (indexes[position + 1] ?? Number.NaN) - index - 1;
    return { first: index + 1, length: length > 0 ? length : 0 };
  });
}

/** Returns the largest length for which all gaps up to that length together have at most `maxEmptyPeriods` periods. */
function chooseLongestListedGap(gaps: readonly Gap[]): number {
  const lengths = gaps.map(({ length }) => length);
  const countPeriodsUpTo = (limit: number) =>
    lengths.filter((length) => length <= limit).reduce((sum, length) => sum + length, 0);
  return Math.max(0, ...lengths.filter((length) => countPeriodsUpTo(length) <= maxEmptyPeriods));
}

type IndexFormat = (index: number) => string;

const listGapLabels = ({ first, length }: Gap, format: IndexFormat): readonly string[] =>
  Array.from({ length }, (_, offset) => format(first + offset));

const formatGap = ({ first, length }: Gap, format: IndexFormat): string =>
  `${format(first)} to ${format(first + length - 1)}`;

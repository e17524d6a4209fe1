import { type SpaceDescription, camelCaseToWords } from '../../../spaces.js';
import type { CellValue } from '../../graphql/records.js';
import { type ConsoleAddress, formatConsoleAddress } from '../../state/address.js';
import { listChartLines } from '../../state/chart-lines.js';
import { formatCount } from '../../state/format.js';
import {
  layOutBars,
  type GroupingChoice,
  type GroupsQueryResult,
  dependsOnTimeZone,
  type Measure,
  getMeasuredValue,
  buildGroupRowsAddress,
  type GroupTotals,
  isAmount,
} from '../../state/groups.js';

interface Props extends GroupsQueryResult {
  readonly space: SpaceDescription;
  readonly address: ConsoleAddress;
  /** The field to group by (`key`), the field to sum and average (`number`), and what the bars show (`measure`). */
  readonly grouping: GroupingChoice;
  readonly isBusy: boolean;
}

/**
 * Shows one page of an aggregation: a line for each group of rows, and the totals of all rows in the footer.
 * The table is also a bar chart: each bar lies between the label of its group and the number.
 */
export function GroupTable({ space, address, grouping, isBusy, all: grandTotals, groups = [] }: Props) {
  const { key, number: numberField, measure, timeZone } = grouping;
  const lines = listChartLines(groups, grouping);
  const bars = layOutBars(lines.map(({ totals }) => getMeasuredValue(totals, measure)));
  const columns = listMeasureColumns(grouping);
  const titles = {
    count: 'Count',
    sum: `Sum of ${numberField?.title}`,
    average: `Average of ${numberField?.title}`,
  };

  const renderTotalCells = (totals: GroupTotals) =>
    columns.map((column) => (
      <td key={column} class="number">
        {formatTotal(totals, column)}
      </td>
    ));

  return (
    <div class="scroll">
      <table class="groups" aria-label={`Groups of ${camelCaseToWords(space.many)}`} aria-busy={isBusy}>
        <thead>
          <tr>
            <th scope="col">
              {key?.title}
              {key !== undefined && dependsOnTimeZone(key) && ` (${timeZone})`}
            </th>
            <td class="chart" />
            {columns.map((column) => (
              <th key={column} scope="col" class="number">
                {titles[column]}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {key !== undefined &&
            lines.map(({ label, totals, group }, index) => (
              <tr key={index} class={group === null ? 'muted' : undefined}>
                <LabelCell
                  label={label}
                  rowsAddress={group && buildGroupRowsAddress(group, { key, space, address, timeZone })}
                />
                <BarCell {...bars[index]} />
                {renderTotalCells(totals)}
              </tr>
            ))}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">All</th>
            <td class="chart" />
            {/* The API returns the totals of all rows as a list with a single group. */}
            {grandTotals.map(renderTotalCells)}
          </tr>
        </tfoot>
      </table>
    </div>
  );
}

const allMeasures: readonly Measure[] = ['count', 'sum', 'average'];

/** Lists the measure of the bars first. The other measures follow if there is a numeric field to aggregate. */
function listMeasureColumns({
  measure: barMeasure,
  number: numberField,
}: GroupingChoice): readonly Measure[] {
  if (numberField === undefined) return [barMeasure];
  if (barMeasure === 'average' && !isAmount(numberField.field)) return [barMeasure, 'count'];
  return [barMeasure, ...allMeasures.filter((measure) => measure !== barMeasure)];
}

/** The label of a group, linked to the list of its rows. `rowsAddress` is null if no filter can select these rows. */
function LabelCell({ label, rowsAddress }: { label: string; rowsAddress: ConsoleAddress | null }) {
  return (
    <th scope="row" title={label}>
      {rowsAddress === null ? <span>{label}</span> : <a href={formatConsoleAddress(rowsAddress)}>{label}</a>}
    </th>
  );
}

/** Draws one bar. `x` and `width` are percentages of the cell's width. */
function BarCell({ x = 0, width = 0 }: { x?: number; width?: number }) {
  return (
    <td class="chart">
      <svg aria-hidden="true">
        <rect x={`${x}%`} width={`${width}%`} height="100%" rx="2" />
      </svg>
    </td>
  );
}

function formatTotal(totals: GroupTotals, measure: Measure): string {
  if (measure === 'count') return formatCount(totals.count);

  const value = totals[measure]?.value ?? null;
  if (value === null) return '–';
  return measure === 'sum' ? formatSum(value) : formatAverage(Number(value));
}

/** The significant digits of a sum of floats. Further digits are rounding noise. */
const floatSumDigits = 12;

function formatSum(sum: CellValue): string {
  // Sums of integers and decimals arrive as exact strings.
  if (typeof sum !== 'number') return String(sum);

  const rounded = Number(sum.toPrecision(floatSumDigits));
  return String(rounded);
}

/** Rounds to two decimals. A fraction keeps three significant digits, so that it never appears as 0.00. */
function formatAverage(average: number): string {
  const isFraction = Math.abs(average) < 1 && average !== 0;
  return isFraction ? average.toPrecision(3) : average.toFixed(2);
}

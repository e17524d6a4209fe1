import { type SpaceDescription, wordsOf } from '../../../spaces.js';
import type { Value } from '../../graphql/records.js';
import { type Address, formatAddress } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import {
  barsOf,
  type Grouping,
  type Groups,
  groupsPerPage,
  labelOfGroup,
  type Measure,
  measureOf,
  rowsOfGroup,
  type Totals,
} from '../../state/groups.js';

interface Props extends Groups {
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly grouping: Grouping;
  readonly isBusy: boolean;
}

/** The table is the chart too: each bar lies between its label and its number. */
export function GroupTable({ space, address, grouping, isBusy, all, groups = [] }: Props) {
  const { key, number, measure } = grouping;
  const shown = groups.slice(0, groupsPerPage);
  const bars = barsOf(shown.map((group) => measureOf(group, measure)));
  const titles = { count: 'Count', sum: `Sum of ${number?.title}`, average: `Average of ${number?.title}` };
  const others = number === undefined ? [] : (['count', 'sum', 'average'] as const);
  const columns = [...new Set([measure, ...others])];
  const cells = (totals: Totals) =>
    columns.map((column) => (
      <td key={column} class="number">
        {formatTotal(totals, column)}
      </td>
    ));
  return (
    <div class="scroll">
      <table class="groups" aria-label={`Groups of ${wordsOf(space.many)}`} aria-busy={isBusy}>
        <thead>
          <tr>
            <th scope="col">{key?.title}</th>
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
            shown.map((group, index) => {
              const label = labelOfGroup(group, key);
              const rows = rowsOfGroup(group, { key, space, address });
              const { x = 0, width = 0 } = bars[index] ?? {};
              return (
                <tr key={index}>
                  <th scope="row" title={label}>
                    {rows === null ? <span>{label}</span> : <a href={formatAddress(rows)}>{label}</a>}
                  </th>
                  <td class="chart">
                    <svg aria-hidden="true">
                      <rect x={`${x}%`} width={`${width}%`} height="100%" rx="2" />
                    </svg>
                  </td>
                  {cells(group)}
                </tr>
              );
            })}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">All</th>
            <td class="chart" />
            {all.map(cells)}
          </tr>
        </tfoot>
      </table>
    </div>
  );
}

function formatTotal(totals: Totals, measure: Measure): string {
  if (measure === 'count') return formatCount(totals.count);
  const value: Value = totals[measure]?.value ?? null;
  if (value === null) return '–';
  // Sums of integers and decimals are exact texts. The last digits of floats and averages are noise.
  if (measure === 'sum') return String(typeof value === 'number' ? Number(value.toPrecision(12)) : value);
  const average = Number(value);
  return Math.abs(average) < 1 && average !== 0 ? average.toPrecision(3) : average.toFixed(2);
}

import { isSerialId, type FieldDescription } from '../../../spaces.js';
import { getCellValue, type ApiRow } from '../../graphql/records.js';
import { buildSpaceAddress, escapeRowId, formatConsoleAddress } from '../../state/address.js';
import { formatValue } from '../../state/values.js';
import { hasBadge, ValueBadge } from '../value-badge.js';
import type { Grid } from './grid.js';

interface Props {
  readonly grid: Grid;
  readonly row: ApiRow;
  readonly field: FieldDescription;
  /** The tab index of the link of a reference. */
  readonly tabIndex: number;
}

/** Returns the link to the page that shows one row of the table. */
export const buildRowPageLink = ({ address }: Grid, { id }: ApiRow): string =>
  formatConsoleAddress({ ...address, row: escapeRowId(id) });

/** Returns the link to the row that a reference refers to. Null if the field is no reference, or is empty. */
export function buildReferenceLink({ address }: Grid, row: ApiRow, field: FieldDescription): string | null {
  const value = getCellValue(row, field);
  if (field.relation === null || value === null) return null;
  const relatedList = buildSpaceAddress(address, field.relation.many);
  return formatConsoleAddress({ ...relatedList, row: escapeRowId(String(value)) });
}

/** The stored value in a cell of the table. */
export function CellValue(props: Props) {
  const { row, field } = props;
  const isMuted = isSerialId(field) || getCellValue(row, field) === null;
  return <span class={isMuted ? 'value muted' : 'value'}>{renderContent(props)}</span>;
}

function renderContent({ grid, row, field, tabIndex }: Props) {
  const text = formatValue(row, field);
  const referenceLink = buildReferenceLink(grid, row, field);

  if (referenceLink !== null && field.can.update) {
    // The text of an editable reference is no link, because the first click of a double click would leave the table.
    const title = `Go to ${text}`;
    return (
      <>
        <a class="follow" href={referenceLink} tabIndex={tabIndex} title={title} aria-label={title} />
        {text}
      </>
    );
  }
  if (referenceLink !== null)
    return (
      <a href={referenceLink} tabIndex={tabIndex}>
        {text}
      </a>
    );

  // The link of a primary key needs no tab stop: the row's "Open" link leads to the same page.
  if (field.isKey)
    return (
      <a href={buildRowPageLink(grid, row)} tabIndex={-1}>
        {text}
      </a>
    );
  return hasBadge(row, field) ? <ValueBadge row={row} field={field} /> : text;
}

import type { FieldDescription } from '../../../spaces.js';
import { type ApiRow, getCellValue } from '../../graphql/records.js';
import type { ConsoleAddress } from '../../state/address.js';
import { formatInputText, formatValue } from '../../state/values.js';
import { markDifference } from '../../state/versions.js';
import { RowValue } from './row-value.js';

interface Props {
  readonly field: FieldDescription;
  readonly address: ConsoleAddress;
  readonly row: ApiRow;
  /** The version on the other side of the change; null if the change has added or removed the row. */
  readonly otherRow: ApiRow | null;
  /** `del` for the value before the change, and `ins` for the value after the change. */
  readonly mark: 'del' | 'ins';
}

/** Shows a value from the history of a row, and marks what differs from the other version: the words of a string, or else the whole value. */
export function ChangedValue(props: Props) {
  const { field, row, otherRow, mark: Mark } = props;
  if (otherRow === null || getCellValue(row, field) === null) return <WholeValue {...props} />;

  const hasWords = ['text', 'json'].includes(field.input) && field.relation === null;
  if (!hasWords) {
    return (
      <Mark>
        <WholeValue {...props} />
      </Mark>
    );
  }

  const text = formatInputText(row, field);
  const [start, difference, end] = markDifference(text, formatInputText(otherRow, field));
  return (
    <>
      {start}
      {difference !== '' && <Mark>{difference}</Mark>}
      {end}
    </>
  );
}

/** A reference shows today's label of its row. The id is added where that label is missing, or is the same on both sides. */
function WholeValue({ field, address, row, otherRow }: Props) {
  const value = getCellValue(row, field);
  const shownValue = <RowValue row={row} field={field} address={address} length="whole" />;
  if (field.relation === null || value === null) return shownValue;

  const isMissing = row[field.relation.name] === null;
  if (isMissing) return <>{shownValue} (not found)</>;
  const hasSameLabel = otherRow !== null && formatValue(otherRow, field) === formatValue(row, field);
  return hasSameLabel ? (
    <>
      {shownValue} ({value})
    </>
  ) : (
    shownValue
  );
}

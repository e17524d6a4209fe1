import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import { getCellValue, type ApiRow } from '../../graphql/records.js';
import {
  type ConsoleAddress,
  formatConsoleAddress,
  buildSpaceAddress,
  escapeRowId,
} from '../../state/address.js';
import { formatValue, formatInputText } from '../../state/values.js';
import { FieldTitle } from '../field-title.js';
import { hasBadge, ValueBadge } from '../value-badge.js';

interface Props {
  readonly row: ApiRow;
  readonly field: FieldDescription;
  /** The parsed URL fragment of the current page. */
  readonly address: ConsoleAddress;
  /** How much of a long string is shown. */
  readonly length: 'beginning' | 'whole';
}

/** Shows one field of a row, read-only. A reference is a link to the row that it refers to. */
export function RowValue({ row, field, address, length }: Props) {
  const value = getCellValue(row, field);
  const shortText = formatValue(row, field);
  // Without a value, the text is a placeholder such as `–` or `hidden`.
  if (value === null) return <span class="muted">{shortText}</span>;

  if (field.relation !== null) {
    return <a href={buildRelatedRowLink(address, field.relation.many, String(value))}>{shortText}</a>;
  }
  if (hasBadge(row, field)) return <ValueBadge row={row} field={field} />;

  const isTruncated = shortText.endsWith('…');
  return <>{length === 'whole' && isTruncated ? formatInputText(row, field) : shortText}</>;
}

/** Shows all fields of a row with their titles. */
export function FieldValues({
  space,
  address,
  row,
}: Pick<Props, 'row' | 'address'> & { readonly space: SpaceDescription }) {
  // The row lacks its derived fields if the cluster has refused to compute them.
  const fields = [...space.fields, ...space.derived.filter(({ name }) => name in row)];
  return (
    <dl>
      {fields.map((field) => (
        <div key={field.name} class={field.isMultiline || field.input === 'json' ? 'long' : undefined}>
          <dt>
            <FieldTitle field={field} />
          </dt>
          <dd>
            <RowValue row={row} field={field} address={address} length="whole" />
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** Returns the link to the page of a row in the named space. */
export function buildRelatedRowLink(address: ConsoleAddress, spaceName: string, rowId: string): string {
  return formatConsoleAddress({ ...buildSpaceAddress(address, spaceName), row: escapeRowId(rowId) });
}

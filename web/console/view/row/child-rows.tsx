import { isSerialId, titleOf, wordsOf, type FieldDescription } from '../../../spaces.js';
import { fieldValueOf, type Row } from '../../graphql/records.js';
import type { ChildList, Children } from '../../graphql/row-queries.js';
import { type Address, formatAddress, inSpace, toAddress } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import type { ListRequest } from '../../state/list-request.js';
import { fieldTitle, formatValue, inputText, isNumber, nameOf, referenceText } from '../../state/values.js';

const linkToRow = (address: Address, many: string, id: string): string =>
  formatAddress({ ...inSpace(address, many), row: toAddress(id) });

interface ValueProps {
  readonly row: Row;
  readonly field: FieldDescription;
  readonly address: Address;
  readonly length: 'beginning' | 'whole';
}

/** A value as text; a reference as a link to its row. */
export function RowValue({ row, field, address, length }: ValueProps) {
  const [value, text] = [fieldValueOf(row, field), formatValue(row, field)];
  if (value === null) return <span class="muted">{text}</span>;
  if (field.relation !== null)
    return <a href={linkToRow(address, field.relation.many, String(value))}>{text}</a>;
  return <>{length === 'whole' && text.endsWith('…') ? inputText(row, field) : text}</>;
}

const alignmentOf = (field: FieldDescription) => (isNumber(field) ? 'number' : undefined);

interface Props extends ListRequest {
  readonly parent: Row;
  readonly list: ChildList;
  /** Null if the cluster has refused to read them with their parent. */
  readonly found: Children | null;
}

/** The first rows that refer to the parent, their count, and links to their list. */
export function ChildRows({
  space: parentSpace,
  address,
  parent,
  list: { name, space, reference },
  found,
}: Props) {
  const text = parentSpace.fields.some(isSerialId)
    ? referenceText(parent.id, nameOf(parentSpace, parent))
    : parent.id;
  const listed = { ...inSpace(address, space.many), filter: [{ path: reference, operator: 'eq', text }] };
  const columns = space.fields.filter((field) => field.name !== 'id' && field.isReadable);
  return (
    <section aria-label={titleOf(name)}>
      <header>
        <h4>
          <a href={formatAddress(listed)}>{titleOf(name)}</a>{' '}
          {found?.totalCount !== undefined && <span class="muted">{formatCount(found.totalCount)}</span>}
        </h4>
        {space.can.add && <a href={formatAddress({ ...listed, edit: 'new' })}>Add {wordsOf(space.one)}</a>}
      </header>
      {found !== null && found.nodes.length > 0 && (
        <div class="scroll" tabIndex={0} role="group" aria-label={`First ${wordsOf(name)}`}>
          <table>
            <thead>
              <tr>
                <th scope="col">Id</th>
                {columns.map((field) => (
                  <th key={field.name} scope="col" class={alignmentOf(field)}>
                    {fieldTitle(field)}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {found.nodes.map((row) => (
                <tr key={row.id}>
                  <th scope="row">
                    <a href={linkToRow(address, space.many, row.id)}>{row.id}</a>
                  </th>
                  {columns.map((field) => (
                    <td key={field.name} class={alignmentOf(field)}>
                      <RowValue row={row} field={field} address={address} length="beginning" />
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {found?.pageInfo.hasNextPage === true && <a href={formatAddress(listed)}>Show all {wordsOf(name)}</a>}
    </section>
  );
}

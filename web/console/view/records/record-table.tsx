import { isSerialId, titleOf, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import { fieldValueOf, type Row } from '../../graphql/records.js';
import { type Address, firstPage, formatAddress, inSpace, toAddress } from '../../state/address.js';
import type { MarkedRow } from '../../state/marked-rows.js';
import { fieldTitle, formatValue, isNumber, nameOf, referenceText } from '../../state/values.js';
import { navigate } from '../navigation.js';
import type { RecordsState } from './use-records.js';
import type { Selection } from './use-selection.js';

interface Props {
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly records: RecordsState;
  readonly selection: Selection;
}

function classOf(field: FieldDescription): string {
  if (isSerialId(field)) return 'number serial';
  return isNumber(field) ? 'number' : '';
}

export function RecordTable({ space, address, selection, records: { page, rows, isLoading } }: Props) {
  const { order: orderedBy, direction } = address;
  const orderBy = (order: string) =>
    navigate({
      ...firstPage,
      order,
      direction: order === orderedBy && direction === 'ASC' ? 'DESC' : 'ASC',
      ...(order !== orderedBy && { thenBy: '' }),
    });
  if (page === null) return isLoading ? <div class="placeholder rows" aria-hidden="true" /> : null;
  return (
    <div class="scroll">
      <table
        class={
          space.fields.length > 4 || space.referrers.length > 0 || !space.fields.some(isSerialId)
            ? 'records wide'
            : 'records'
        }
        aria-busy={isLoading}
        data-testid={space.many}
      >
        <caption class="visually-hidden">{titleOf(space.many)}</caption>
        <thead>
          <tr>
            {space.can.removeMany && (
              <th scope="col" class="select">
                <Checkbox label="Select all on this page" rows={page.nodes} selection={selection} />
              </th>
            )}
            {space.fields.map((field) => {
              const { name, order } = field;
              const sort = order !== orderedBy ? 'none' : direction === 'ASC' ? 'ascending' : 'descending';
              return (
                <th key={name} scope="col" class={classOf(field)} aria-sort={sort}>
                  {order === null ? (
                    fieldTitle(field)
                  ) : (
                    <button type="button" class="order" onClick={() => orderBy(order)}>
                      {fieldTitle(field)}
                      <span aria-hidden="true" class="mark">
                        {sort === 'none' ? '' : sort === 'ascending' ? '↑' : '↓'}
                      </span>
                    </button>
                  )}
                </th>
              );
            })}
            <th scope="col">
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map((each) => (
            <RecordRow key={each.row.id} {...each} space={space} address={address} selection={selection} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function RecordRow({ space, address, selection, row, mark }: Omit<Props, 'records'> & MarkedRow) {
  const reference = space.fields.some(isSerialId) ? referenceText(row.id, nameOf(space, row)) : row.id;
  const hiddenName = <span class="visually-hidden"> {nameOf(space, row)}</span>;
  return (
    <tr data-mark={mark}>
      {space.can.removeMany && (
        <td class="select">
          <Checkbox label={`Select ${nameOf(space, row)}`} rows={[row]} selection={selection} />
        </td>
      )}
      {space.fields.map((field) => (
        <Cell
          key={field.name}
          isName={field.name === space.label}
          field={field}
          row={row}
          address={address}
        />
      ))}
      <td class="actions">
        {mark !== undefined && <span class="row-mark">{mark}</span>}
        {space.referrers.map(({ name, many, field }) => (
          <button
            key={name}
            type="button"
            class="small"
            onClick={() =>
              navigate({
                ...inSpace(address, many),
                filter: [{ path: field, operator: 'eq', text: reference }],
              })
            }
          >
            {titleOf(name)}
            {hiddenName}
          </button>
        ))}
        {actionsOf(space).map((action) => (
          <button
            key={action}
            type="button"
            class="small"
            onClick={() => navigate({ [action]: toAddress(row.id) })}
          >
            {titleOf(action)}
            {hiddenName}
          </button>
        ))}
      </td>
    </tr>
  );
}

function Checkbox({ label, rows, selection }: { label: string; rows: readonly Row[]; selection: Selection }) {
  const others = selection.rows.filter(({ id }) => !rows.some((row) => row.id === id));
  const count = selection.rows.length - others.length;
  return (
    <input
      type="checkbox"
      aria-label={label}
      checked={count > 0 && count === rows.length}
      indeterminate={count > 0 && count < rows.length}
      onChange={() => selection.select(count === rows.length ? others : [...others, ...rows])}
    />
  );
}

const actionsOf = ({ can }: SpaceDescription) =>
  (['edit', 'remove'] as const).filter((action) => (action === 'edit' ? can.update : can.remove));

interface CellProps {
  readonly address: Address;
  readonly field: FieldDescription;
  readonly row: Row;
  readonly isName: boolean;
}

/** A reference is a link to the row that it refers to. */
function Cell({ field, row, isName, address }: CellProps) {
  const text = formatValue(row, field);
  if (isName) return <th scope="row">{text}</th>;
  const { relation } = field;
  const value = fieldValueOf(row, field);
  return (
    <td class={classOf(field)} data-label={fieldTitle(field)}>
      {relation !== null && value !== null ? (
        <a href={formatAddress({ ...inSpace(address, relation.many), id: toAddress(String(value)) })}>
          {text}
        </a>
      ) : (
        <span class={isSerialId(field) || value === null ? 'muted' : ''}>{text}</span>
      )}
    </td>
  );
}

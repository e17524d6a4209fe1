import { isSerialId, camelCaseToTitle, camelCaseToWords, type FieldDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ChildList, ChildRowsPage } from '../../graphql/row-queries.js';
import { type ConsoleAddress, formatConsoleAddress, buildSpaceAddress } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { formatFieldTitle, hasNumberInput, formatRowName, formatReferenceText } from '../../state/values.js';
import { Button } from '../button.js';
import { openFormWithChildren } from './open-form.js';
import { buildRelatedRowLink, RowValue } from './row-value.js';

interface Props extends ConsoleListRequest {
  readonly parent: ApiRow;
  /** The relation: the space of the children, and their field that refers to the parent. */
  readonly list: ChildList;
  /** The first children. Null if the cluster has refused to read them together with their parent. */
  readonly preview: ChildRowsPage | null;
}

/** Previews the children of a row, which are the rows that refer to it, with their count and links to their full list. */
export function ChildRows(props: Props) {
  const { space, address, parent, list, preview } = props;
  const canChange = space.can.update && (list.can.update || list.can.remove) && preview?.nodes.length !== 0;
  const listAddress = buildChildListAddress(props);
  const listLink = formatConsoleAddress(listAddress);
  const addLink = formatConsoleAddress({ ...listAddress, edit: 'new' });

  return (
    <section aria-label={camelCaseToTitle(list.name)}>
      <header>
        <h4>
          <a href={listLink}>{camelCaseToTitle(list.name)}</a>{' '}
          {preview?.totalCount !== undefined && <span class="muted">{formatCount(preview.totalCount)}</span>}
        </h4>
        {list.space.can.add && <a href={addLink}>Add {camelCaseToWords(list.space.one)}</a>}
        {canChange && (
          <Button kind="small" onPress={() => openFormWithChildren(space, parent, list)}>
            Change {camelCaseToWords(list.name)}
          </Button>
        )}
      </header>
      {preview !== null && preview.nodes.length > 0 && (
        <ChildTable list={list} rows={preview.nodes} address={address} />
      )}
      {preview?.pageInfo.hasNextPage === true && (
        <a href={listLink}>Show all {camelCaseToWords(list.name)}</a>
      )}
    </section>
  );
}

/** Returns the address (the parsed URL fragment) of the children's list, filtered by the parent. */
function buildChildListAddress({ space: parentSpace, address, parent, list }: Props): ConsoleAddress {
  // The input of a filter shows a generated id together with a label, as in `12 · Research`.
  const hasGeneratedId = parentSpace.fields.some(isSerialId);
  const text = hasGeneratedId
    ? formatReferenceText(parent.id, formatRowName(parentSpace, parent))
    : parent.id;

  const refersToParent = { path: list.reference.name, operator: 'eq', text };
  return { ...buildSpaceAddress(address, list.space.many), filter: [refersToParent] };
}

interface ChildTableProps extends Pick<Props, 'list' | 'address'> {
  readonly rows: readonly ApiRow[];
}

const getAlignmentClass = (field: FieldDescription) => (hasNumberInput(field) ? 'number' : undefined);

function ChildTable({ list, rows, address }: ChildTableProps) {
  const columns = list.space.fields.filter((field) => field.name !== 'id' && field.isReadable);
  // An id such as `10248:11` only repeats the parent and other columns.
  const idClass = list.reference.isKey ? 'repeated-id' : undefined;
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={`First ${camelCaseToWords(list.name)}`}>
      <table>
        <thead>
          <tr>
            <th scope="col">Id</th>
            {columns.map((field) => (
              <th key={field.name} scope="col" class={getAlignmentClass(field)}>
                {formatFieldTitle(field)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.id}>
              <th scope="row" class={idClass}>
                <a href={buildRelatedRowLink(address, list.space.many, row.id)} aria-label={row.id}>
                  <span>{row.id}</span>
                </a>
              </th>
              {columns.map((field) => (
                <td key={field.name} class={getAlignmentClass(field)}>
                  <RowValue row={row} field={field} address={address} length="beginning" />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

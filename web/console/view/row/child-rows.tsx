import { listColumns, camelCaseToTitle, camelCaseToWords, type FieldDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ChildList, ChildRowsPage } from '../../graphql/row-queries.js';
import { type ConsoleAddress, formatConsoleAddress, buildSpaceAddress } from '../../state/address.js';
import { canChangeChildren } from '../../state/child-forms.js';
import { buildReferenceCondition } from '../../state/conditions.js';
import { allowsAction, isDenied } from '../../state/denials.js';
import { formatCount } from '../../state/format.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { nameNewChild } from '../../state/record-dialog.js';
import { hasNumberInput } from '../../state/values.js';
import { Button } from '../button.js';
import { FieldTitle } from '../field-title.js';
import { useDenials, useRowWithDenials } from '../use-denials.js';
import { openFormWithChildren } from './open-form.js';
import { buildRelatedRowLink, FieldValues, RowValue } from './row-value.js';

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
  const isEmpty = preview?.nodes.length === 0;
  const canChange =
    allowsAction(space, parent, 'update') && (isEmpty ? list.can.putIn : canChangeChildren(list));
  const listAddress = buildChildListAddress(props);
  const listLink = formatConsoleAddress(listAddress);
  const canAdd = list.space.can.add && !isDenied(parent, `add ${list.name}`);
  const addLink = canAdd ? formatConsoleAddress({ ...listAddress, edit: 'new' }) : null;
  if (list.rowName !== undefined && preview !== null)
    return <OnlyChild {...props} title={camelCaseToTitle(list.rowName)} addLink={addLink} />;

  return (
    <section aria-label={camelCaseToTitle(list.name)}>
      <header>
        <h4>
          <a href={listLink}>{camelCaseToTitle(list.name)}</a>{' '}
          {preview?.totalCount !== undefined && (
            <span class="muted">
              {formatCount(preview.totalCount)}
              {list.omitsHidden && ' that you can see'}
            </span>
          )}
        </h4>
        {addLink !== null && <a href={addLink}>Add {nameNewChild(space, list)}</a>}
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

/** Shows the row on the other side of a one-to-one relation, or offers to add that row. */
function OnlyChild({
  address,
  list: { space, omitsHidden },
  preview,
  title,
  addLink,
}: Props & { readonly title: string; readonly addLink: string | null }) {
  const child = useRowWithDenials(space, preview?.nodes[0] ?? null);
  return (
    <section aria-label={title}>
      <header>
        {child === null ? (
          <h4>
            {title} <span class="muted">none{omitsHidden && ' that you can see'}</span>
          </h4>
        ) : (
          <h4>
            <a href={buildRelatedRowLink(address, space.many, child.id)}>{title}</a>
          </h4>
        )}
        {child === null && addLink !== null && <a href={addLink}>Add {camelCaseToWords(space.one)}</a>}
      </header>
      {child !== null && <FieldValues space={space} address={address} row={child} />}
    </section>
  );
}

/** Returns the address (the parsed URL fragment) of the children's list, filtered by the parent. */
function buildChildListAddress({ space: parentSpace, address, parent, list }: Props): ConsoleAddress {
  const refersToParent = buildReferenceCondition(list.reference.name, parentSpace, parent);
  return { ...buildSpaceAddress(address, list.space.many), filter: [refersToParent] };
}

interface ChildTableProps extends Pick<Props, 'list' | 'address'> {
  readonly rows: readonly ApiRow[];
}

const getAlignmentClass = (field: FieldDescription) => (hasNumberInput(field) ? 'number' : undefined);

function ChildTable({ list, rows, address }: ChildTableProps) {
  const withDenials = useDenials(list.space, rows);
  const columns = listColumns(list.space).filter((field) => field.name !== 'id' && field.isReadable);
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
                <FieldTitle field={field} />
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(withDenials).map((row) => (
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

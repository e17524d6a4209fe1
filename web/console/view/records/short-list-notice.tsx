import { camelCaseToWords } from '../../../spaces.js';
import type { ListPage } from '../../graphql/records.js';
import { allRows, unescapeRowId } from '../../state/address.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';

export interface PageNoticeProps extends ConsoleListRequest {
  readonly page: ListPage;
}

/** Says why the list is empty, or that `address.id` restricts it to one row. */
export function ShortListNotice({ space, address, page }: PageNoticeProps) {
  // The text must not reveal whether hidden rows exist.
  const visibleOnly = space.omitsHidden ? ' that you can see' : '';
  if (address.id !== '') {
    const rowName = `${camelCaseToWords(space.one)} ${unescapeRowId(address.id)}`;
    const text =
      page.totalCount === 0 ? `There is no ${rowName}${visibleOnly}.` : `Only ${rowName} is listed.`;
    return (
      <p class="empty">
        {text} <ShowAllButton label="Show all" />
      </p>
    );
  }

  const pluralName = camelCaseToWords(space.many);
  const hasRowsOnOtherPages = (page.totalCount ?? 0) > 0 || page.pageInfo?.hasPreviousPage === true;
  if (hasRowsOnOtherPages) return <p class="empty">No {pluralName} are left on this page.</p>;

  const isFiltered = address.filter.length > 0 || address.search !== '';
  if (isFiltered) {
    return (
      <p class="empty">
        No {pluralName}
        {visibleOnly} match this filter. <ShowAllButton label="Clear filter" />
      </p>
    );
  }

  if (space.omitsHidden) return <p class="empty">There are no {pluralName} that you can see.</p>;
  return (
    <p class="empty">
      No {pluralName} yet.{space.can.add && ' Add the first one.'}
    </p>
  );
}

function ShowAllButton({ label }: { readonly label: string }) {
  return (
    <Button kind="small" onPress={() => navigate(allRows)}>
      {label}
    </Button>
  );
}

import { camelCaseToWords } from '../../../spaces.js';
import type { ListPage } from '../../graphql/records.js';
import type { ApiError } from '../../graphql/response.js';
import { allRows, unescapeRowId, buildSpaceAddress } from '../../state/address.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { exceedsSafeOffset } from '../../state/pages.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';

/*
 * Messages that explain why the list of a space has fewer rows than the user may expect. `address` is the parsed URL fragment, with the
 * search text, the filter and the page number.
 */

interface ErrorNoticeProps extends ConsoleListRequest {
  readonly error: ApiError;
  readonly onReload: () => void;
}

export interface PageNoticeProps extends ConsoleListRequest {
  readonly page: ListPage;
}

/** Says why the list could not be loaded. If a retry is unlikely to help, also offers the first page without a filter. */
export function ListErrorNotice({ space, address, error, onReload }: ErrorNoticeProps) {
  const isOffsetTooLarge = error.code === 'LIMIT_EXCEEDED' && exceedsSafeOffset(address);
  const message = isOffsetTooLarge
    ? 'This list cannot skip so many rows. Use Next, reverse the order, or narrow the filter.'
    : describeError(error);

  return (
    <p class="problem" role="alert">
      {message}{' '}
      <Button kind="small" onPress={onReload}>
        Try again
      </Button>
      {!error.retryable && (
        <Button kind="small" onPress={() => navigate(buildSpaceAddress(address, space.many))}>
          Reset list
        </Button>
      )}
    </p>
  );
}

/** Says why the list is empty, or that `address.id` restricts it to one row. */
export function ShortListNotice({ space, address, page }: PageNoticeProps) {
  if (address.id !== '') {
    const rowName = `${camelCaseToWords(space.one)} ${unescapeRowId(address.id)}`;
    const text = page.totalCount === 0 ? `There is no ${rowName}.` : `Only ${rowName} is listed.`;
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
        No {pluralName} match this filter. <ShowAllButton label="Clear filter" />
      </p>
    );
  }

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

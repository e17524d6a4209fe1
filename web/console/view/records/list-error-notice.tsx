import type { ApiError } from '../../graphql/response.js';
import { buildSpaceAddress } from '../../state/address.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { exceedsSafeOffset } from '../../state/pages.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';

interface ErrorNoticeProps extends ConsoleListRequest {
  readonly error: ApiError;
  readonly onReload: () => void;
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

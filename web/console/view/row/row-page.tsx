import type { ListRequest } from '../../state/list-request.js';
import type { LiveState } from '../../state/live-state.js';

interface Props extends ListRequest {
  readonly live: LiveState;
}

/** The row `address.row` with its children, in place of the list. */
export function RowPage(_props: Props) {
  return null;
}

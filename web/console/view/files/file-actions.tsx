import type { ListRequest } from '../../state/list-request.js';

interface Props extends ListRequest {
  /** Shows a status, and reads the list again. */
  readonly onFinish: (message: string) => void;
}

/** Export, import and paste, for the list that the user looks at. */
export function FileActions(_props: Props) {
  return null;
}

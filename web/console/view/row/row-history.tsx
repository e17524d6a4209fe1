import { useEffect, useState } from 'preact/hooks';
import { query } from '../../api/query.js';
import { fieldValueOf } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type History, historyOperation, type PastChange } from '../../graphql/row-queries.js';
import { fromAddress } from '../../state/address.js';
import { formatTime } from '../../state/format.js';
import type { ListRequest } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { fieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { RowValue } from './child-rows.js';

interface Props extends ListRequest {
  /** Another one reads the history again. */
  readonly version: string;
}

const verbs = { ADDED: 'Added', UPDATED: 'Changed', REMOVED: 'Removed' };

const Time = ({ at }: { readonly at: string }) => (
  <time dateTime={at} title={at}>
    {formatTime(at, new Date().toISOString())}
  </time>
);

/** The changes of the row `address.row`, the newest first; also of a removed one. */
export function RowHistory(props: Props) {
  const [history, showOlder] = useHistory(props);
  return (
    <section aria-label="History" class="row-history">
      <h4>History</h4>
      {history instanceof ApiError ? (
        <p class="muted">{describeError(history)}</p>
      ) : (
        history && (
          <>
            <ol>
              {history.nodes.map((change, place) => (
                <Change key={place} {...props} change={change} />
              ))}
            </ol>
            {history.nextCursor !== null && <Button onPress={showOlder}>Show older changes</Button>}
            <p class="muted">
              {history.nodes.length === 0 && history.nextCursor === null && 'No changes. '}
              The log reaches back to <Time at={history.reachesBackTo} />.
            </p>
          </>
        )
      )}
    </section>
  );
}

function Change({ space, address, change }: ListRequest & { readonly change: PastChange }) {
  const { kind, at, subject, operation, transaction, before, after } = change;
  const fields = space.fields.filter(
    (field) =>
      field.name !== 'id' &&
      (before && fieldValueOf(before, field)) !== (after && fieldValueOf(after, field)),
  );
  return (
    <li>
      <p>
        <Time at={at} /> {verbs[kind]} by <strong>{subject ?? 'a direct write'}</strong>{' '}
        <span class="muted">
          {operation} · transaction {transaction}
        </span>
      </p>
      <ul>
        {fields.map((field) => (
          <li key={field.name}>
            <span class="muted">{fieldTitle(field)}</span>{' '}
            {before && <RowValue row={before} field={field} address={address} length="whole" />}
            {before && after && ' → '}
            {after && <RowValue row={after} field={field} address={address} length="whole" />}
          </li>
        ))}
      </ul>
    </li>
  );
}

/** Null while it loads. The function adds the next page. */
function useHistory({ space, address, version }: Props) {
  const [history, setHistory] = useState<History | ApiError | null>(null);
  const [extended, setExtended] = useState<{ version: string; history: History } | null>(null);
  const newer = extended?.version === version ? extended.history : null;
  useEffect(() => {
    const replaced = new AbortController();
    if (newer === null) setExtended(null);
    const variables = { id: fromAddress(address.row), after: newer?.nextCursor ?? null };
    query(historyOperation(space), variables, replaced.signal).then(
      ({ page }) => setHistory({ ...page, nodes: [...(newer?.nodes ?? []), ...page.nodes] }),
      (error: unknown) => error instanceof ApiError && setHistory(error),
    );
    return () => replaced.abort();
  }, [space, version, newer]);
  const showOlder = () =>
    setExtended(history === null || history instanceof ApiError ? null : { version, history });
  return [history, showOlder] as const;
}

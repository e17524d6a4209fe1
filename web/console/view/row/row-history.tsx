import { useEffect, useState } from 'preact/hooks';
import { queryGateway } from '../../api/query.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type RowHistoryPage, buildHistoryQuery, type RowHistoryEntry } from '../../graphql/row-queries.js';
import { unescapeRowId } from '../../state/address.js';
import { allowsAction } from '../../state/denials.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { advisePermission } from '../../state/rule-sentences.js';
import { formatFieldTitle } from '../../state/values.js';
import { formatChangeTime, listDifferingFields, planPutBack } from '../../state/versions.js';
import { Button } from '../button.js';
import { ChangedValue } from './changed-value.js';
import { openFormWithVersion } from './open-form.js';

interface Props extends ConsoleListRequest {
  /** The row as it is now; null if it does not exist. A change of the row reloads the history from its first page. */
  readonly row: ApiRow | null;
}

const verbsByKind = { ADDED: 'Added', UPDATED: 'Changed', REMOVED: 'Removed' };

/** Lists the past changes of the row whose id is in the URL (`address.row`), newest first. The row may have been removed. */
export function RowHistory(props: Props) {
  const { history, error, loadOlder } = useHistory(props);
  return (
    <section aria-label="History" class="row-history">
      <h4>History</h4>
      {error !== null && <p class="muted">{describeError(error)}</p>}
      {history !== null && (
        <>
          <ol>
            {history.nodes.map((change, index) => (
              <ChangeEntry key={index} {...props} change={change} newestChange={history.nodes[0] ?? change} />
            ))}
          </ol>
          {history.nextCursor !== null && <Button onPress={loadOlder}>Show older changes</Button>}
          <p class="muted">
            {history.nodes.length === 0 && history.nextCursor === null && 'No changes. '}
            The log reaches back to <Time at={history.reachesBackTo} />.
          </p>
        </>
      )}
    </section>
  );
}

/** Takes the place of the history for a user who may not see it. */
export const HiddenHistory = () => (
  <section aria-label="History" class="row-history">
    <h4>History</h4>
    <p class="muted">
      You may not see earlier versions, or put them back. {advisePermission('history:view')}
    </p>
  </section>
);

interface EntryProps extends Props {
  readonly change: RowHistoryEntry;
  readonly newestChange: RowHistoryEntry;
}

/** Shows the time and the author of a change, and the old and new value of each changed field. */
function ChangeEntry(props: EntryProps) {
  const { space, address, change } = props;
  // `before` is null if the row was added, and `after` is null if it was removed.
  // `subject` is the user who made the change, or null for a direct write to Tarantool that bypassed the gateway.
  const { kind, at, subject, operation, transaction, before, after } = change;
  const changedFields = listDifferingFields(space, [before, after]).filter(({ name }) => name !== 'id');

  return (
    <li>
      <p>
        <Time at={at} /> {verbsByKind[kind]} by <strong>{subject ?? 'a direct write'}</strong>{' '}
        <span class="muted">
          {operation} · transaction {transaction}
        </span>
      </p>
      <ul>
        {changedFields.map((field) => (
          <li key={field.name}>
            <span class="muted">{formatFieldTitle(field)}</span>{' '}
            {before && (
              <ChangedValue row={before} otherRow={after} mark="del" field={field} address={address} />
            )}
            {before && after && ' → '}
            {after && (
              <ChangedValue row={after} otherRow={before} mark="ins" field={field} address={address} />
            )}
          </li>
        ))}
      </ul>
      <PutBackButton {...props} />
    </li>
  );
}

/** Opens the form of the row with the values from before a change. Not shown if the user could not put back any value. */
function PutBackButton({ space, row, change: { before, at }, newestChange }: EntryProps) {
  const canWrite = row === null ? space.can.add : allowsAction(space, row, 'update');
  if (before === null || !canWrite) return null;

  const plan = planPutBack(space, { version: before, current: row });
  if (Object.keys(plan.edits).length === 0) return null;
  return (
    <Button
      kind="small"
      onPress={() =>
        openFormWithVersion(space, row, { ...plan, at, lastTransaction: newestChange.transaction })
      }
    >
      Put back the earlier version
      <span class="visually-hidden">, from before {formatChangeTime(at)}</span>
    </Button>
  );
}

const Time = ({ at }: { readonly at: string }) => (
  <time dateTime={at} title={at}>
    {formatChangeTime(at)}
  </time>
);

/** The user's request to append the next page to the history that is loaded so far. */
interface NextPageRequest {
  readonly rowVersion: string;
  readonly history: RowHistoryPage;
}

/** Loads the history page by page. Both `history` and `error` are null until the first response arrives. */
function useHistory({ space, address, row }: Props) {
  const rowVersion = JSON.stringify(row);
  const [result, setResult] = useState<RowHistoryPage | ApiError | null>(null);
  const history = result instanceof ApiError ? null : result;
  const error = result instanceof ApiError ? result : null;

  const [nextPageRequest, setNextPageRequest] = useState<NextPageRequest | null>(null);
  // Null loads the first page: the user has not asked for more, or the row has changed since.
  const historyToExtend = nextPageRequest?.rowVersion === rowVersion ? nextPageRequest.history : null;

  useEffect(() => {
    // Forgets a request that was made for another `rowVersion`. Otherwise it would apply again if the row changed back to that version.
    if (historyToExtend === null) setNextPageRequest(null);

    const controller = new AbortController();
    const loadedChanges = historyToExtend?.nodes ?? [];
    const variables = { id: unescapeRowId(address.row), after: historyToExtend?.nextCursor ?? null };
    queryGateway(buildHistoryQuery(space), variables, controller.signal).then(
      ({ page }) => setResult({ ...page, nodes: [...loadedChanges, ...page.nodes] }),
      (reason: unknown) => {
        // An aborted request rejects with another kind of error, which is ignored.
        if (reason instanceof ApiError) setResult(reason);
      },
    );
    return () => controller.abort();
  }, [space, rowVersion, historyToExtend]);

  function loadOlder(): void {
    setNextPageRequest(history === null ? null : { rowVersion, history });
  }

  return { history, error, loadOlder };
}

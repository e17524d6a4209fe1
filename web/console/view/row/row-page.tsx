import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToTitle, camelCaseToWords } from '../../../spaces.js';
import { followQuery } from '../../api/follow-page.js';
import { readFamily } from '../../api/read-family.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import type { ChildList, RowFamily } from '../../graphql/row-queries.js';
import { formatConsoleAddress, unescapeRowId } from '../../state/address.js';
import { findChildLists } from '../../state/child-forms.js';
import { allowsAction } from '../../state/denials.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { describeMissingRow } from '../../state/missing-row.js';
import { maxListsWithoutSearch, searchByName } from '../../state/name-search.js';
import { formatRowLabel } from '../../state/values.js';
import { Button } from '../button.js';
import { NameInput } from '../name-search.js';
import { navigate } from '../navigation.js';
import { useActivityReport, type ViewActivity } from '../records/status-line.js';
import { useRowWithDenials } from '../use-denials.js';
import { ChildRows } from './child-rows.js';
import { EmptyLists, useEmptyListNames } from './empty-lists.js';
import { PlaceInTree } from './place-in-tree.js';
import { HiddenHistory, RowHistory } from './row-history.js';
import { FieldValues } from './row-value.js';
import '../../style/row.css';

interface Props extends ConsoleListRequest {
  /** A new value restarts the live updates. */
  readonly restartCount: number;
  readonly onActivity: (activity: ViewActivity) => void;
}

/** The number of lists whose children are read if a row has many lists. One query for all would exceed the limits. */
const maxPreviewedMatches = 10;

/**
 * The page of the row whose id is in the URL (`address.row`): its values, its children and its history.
 * Children are the rows that refer to the row. A row together with its first children is a family.
 */
export function RowPage(props: Props) {
  // The key resets all state when the user opens another row.
  return <RowPageContent key={`${props.space.many} ${props.address.row}`} {...props} />;
}

function RowPageContent({ restartCount, onActivity, ...request }: Props) {
  const { spaces, space, address } = request;
  // The page reads again when a dialog closes. Rows from a replica are polled, so a change made in the dialog would appear late.
  const isDialogOpen = address.edit !== '' || address.remove !== '';
  const restartKey = [address.read, address.node, isDialogOpen, restartCount].join(' ');

  const [searchText, setSearchText] = useState('');
  const allLists = findChildLists(space, spaces);
  const hasSearch = allLists.length > maxListsWithoutSearch;
  const emptyLists = useEmptyListNames(request, hasSearch ? allLists : [], restartKey);
  const foldsEmptyLists = hasSearch && searchText.trim() === '';
  const { lists, foldedLists } = foldsEmptyLists
    ? separateEmptyLists(allLists, emptyLists.names)
    : { lists: searchByName(allLists, searchText, ({ name }) => name), foldedLists: [] };
  const previewedLists = hasSearch ? lists.slice(0, maxPreviewedMatches) : lists;
  const { isLoading, family, error, interruption } = useFamily(request, previewedLists, restartKey);
  const row = useRowWithDenials(space, family?.row ?? null);
  const pageInterruption = interruption ?? emptyLists.interruption;
  useActivityReport(onActivity, { isLoading, interruption: row === null ? null : pageInterruption });

  return (
    <article class="row-page" aria-labelledby="row-title" aria-busy={isLoading}>
      <RowHeader {...request} row={row} />
      {error !== null && (
        <p class="problem" role="alert">
          {describeError(error)}
        </p>
      )}
      {family !== null && family.row === null && (
        <p class="notice" role="status">
          {describeMissingRow(space)}
        </p>
      )}
      {row !== null && (
        <>
          {family?.tree && <PlaceInTree {...request} row={row} place={family.tree} />}
          <FieldValues {...request} row={row} />
          {hasSearch && <NameInput label="Find a list" text={searchText} onInput={setSearchText} />}
          {lists.map((list) => (
            <ChildRows
              key={list.name}
              {...request}
              parent={row}
              list={list}
              preview={family?.children?.[list.name] ?? null}
            />
          ))}
          {foldsEmptyLists && emptyLists.names === null && <p class="muted">Loading the lists…</p>}
          {foldedLists.length > 0 && <EmptyLists {...request} parent={row} lists={foldedLists} />}
        </>
      )}
      {family !== null && space.history !== undefined && <RowHistory {...request} row={row} />}
      {family !== null && space.history === undefined && <HiddenHistory />}
    </article>
  );
}

/** Returns no lists while `emptyNames` is unknown. */
function separateEmptyLists(allLists: readonly ChildList[], emptyNames: ReadonlySet<string> | null) {
  if (emptyNames === null) return { lists: [], foldedLists: [] };
  return {
    lists: allLists.filter(({ name }) => !emptyNames.has(name)),
    foldedLists: allLists.filter(({ name }) => emptyNames.has(name)),
  };
}

/** The title and the actions of the page. `row` is null if it is not loaded, or does not exist. */
function RowHeader({ space, address, row }: ConsoleListRequest & { readonly row: ApiRow | null }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    // The link that has opened this page is gone, and the focus may have been lost with it. The heading then takes the focus.
    const isFocusLost = document.activeElement === document.body;
    if (isFocusLost) heading.current?.focus();
  }, []);

  const label = row === null ? null : formatRowLabel(space, row);
  const id = row?.id ?? unescapeRowId(address.row);
  return (
    <header>
      <h3 id="row-title" ref={heading} tabIndex={-1}>
        {label ?? `${camelCaseToTitle(space.one)} ${id}`}
      </h3>
      <a href={formatConsoleAddress({ ...address, row: '' })}>Back to {camelCaseToWords(space.many)}</a>
      {row !== null && allowsAction(space, row, 'update') && (
        <Button onPress={() => navigate({ edit: address.row })}>Edit</Button>
      )}
      {row !== null && allowsAction(space, row, 'remove') && (
        <Button kind="danger" onPress={() => navigate({ remove: address.row })}>
          Remove
        </Button>
      )}
    </header>
  );
}

/** Loads the family and keeps it up to date. `interruption` says why live updates have stopped, and is null while they work. */
function useFamily(request: ConsoleListRequest, lists: readonly ChildList[], restartKey: string) {
  const { space, address } = request;
  const listNames = lists.map(({ name }) => name).join(' ');
  const [result, setResult] = useState<RowFamily | ApiError | null>(null);
  const [interruption, setInterruption] = useState<string | null>(null);

  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;

    const onRead = (next: RowFamily | ApiError) =>
      setResult((previous) => chooseResultToShow(previous, next));
    void followQuery(address, () => readFamily(request, lists, signal), {
      signal,
      onRead,
      onInterruption: setInterruption,
    });
    return () => controller.abort();
  }, [space, listNames, restartKey]);

  return {
    isLoading: result === null,
    family: result instanceof ApiError ? null : result,
    error: result instanceof ApiError ? result : null,
    interruption,
  };
}

/** Returns the next result, except that an error never replaces data that the user is reading. */
function chooseResultToShow(
  previous: RowFamily | ApiError | null,
  next: RowFamily | ApiError,
): RowFamily | ApiError {
  const hasData = previous !== null && !(previous instanceof ApiError);
  return next instanceof ApiError && hasData ? previous : next;
}

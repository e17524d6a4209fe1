import { useEffect, useState } from 'preact/hooks';
import { wordsOf } from '../../spaces.js';
import { type FilterText, type ListRequest, type PageStart, isFiltered } from '../state/list-request.js';
import type { LiveState } from '../state/live-state.js';
import { describeError } from '../state/messages.js';
import { Button } from './button.js';
import { PendingNotice } from './pending-notice.js';
import { ReadSourceSelect } from './read-source-select.js';
import type { Editing } from './record-editing.js';
import { RecordFilterForm } from './record-filter.js';
import { RecordTable } from './record-table.js';
import type { ListState } from './use-record-list.js';
import type { Page, RecordsState } from './use-records.js';

interface Props {
  readonly list: ListState;
  readonly editing: Editing;
  readonly live: LiveState;
  readonly onShow: (many: string, filter: FilterText) => void;
}

/** A page of rows, with the controls that choose it. */
export function RecordList({ list, editing: { notice, openDialog }, live, onShow }: Props) {
  const { request, records, reload, change, order } = list;
  return (
    <>
      <ReadSourceSelect
        source={request.source}
        nodes={live.topology?.nodes ?? []}
        answeredBy={records.page?.answeredBy ?? null}
        onChange={(source) => change({ source })}
      />
      <RecordFilterForm
        space={request.space}
        filter={request.filter}
        onChange={(filter) => change({ filter })}
        onReload={reload}
      />
      {notice !== null && (
        <p class="notice" role="status">
          {notice}{' '}
          <Button kind="small" onPress={reload}>
            Refresh
          </Button>
        </p>
      )}
      <LoadStatus records={records} live={live} onRetry={reload} />
      <RecordTable
        records={records}
        request={request}
        onOrder={order}
        onEdit={(row) => openDialog({ kind: 'edit', row })}
        onRemove={(row) => openDialog({ kind: 'remove', row })}
        onShow={onShow}
      />
      <EmptyState records={records} request={request} onClear={() => change({ filter: {} })} />
      <Pager
        page={records.page}
        isAtStart={request.start.kind === 'start'}
        onGo={(start) => change({ start })}
      />
    </>
  );
}

function LoadStatus(props: { records: RecordsState; live: LiveState; onRetry: () => void }) {
  const { isLoading, error } = props.records;
  const [since, setSince] = useState<number | null>(null);
  useEffect(() => setSince(isLoading ? Date.now() : null), [isLoading]);
  if (isLoading)
    return since === null ? null : <PendingNotice since={since} live={props.live} action="Loading" />;
  if (error === null) return null;
  return (
    <p class="problem" role="alert">
      {describeError(error)}{' '}
      <Button kind="small" onPress={props.onRetry}>
        Try again
      </Button>
    </p>
  );
}

function EmptyState(props: { records: RecordsState; request: ListRequest; onClear: () => void }) {
  const { page, isLoading, error } = props.records;
  const { space, filter } = props.request;
  if (page === null || page.rows.length > 0 || isLoading || error !== null) return null;
  if (!isFiltered(filter)) return <p class="empty">No {wordsOf(space.many)} yet. Add the first one.</p>;
  return (
    <p class="empty">
      No {wordsOf(space.many)} match this filter.{' '}
      <Button kind="small" onPress={props.onClear}>
        Clear filter
      </Button>
    </p>
  );
}

function Pager(props: { page: Page | null; isAtStart: boolean; onGo: (start: PageStart) => void }) {
  const { page, isAtStart, onGo } = props;
  if (page === null || (!page.hasNext && !page.hasPrevious && isAtStart)) return null;
  const { hasPrevious, hasNext, start, end } = page;
  return (
    <nav class="pager" aria-label={`Pages of ${wordsOf(page.many)}`}>
      <Button isDisabled={isAtStart} onPress={() => onGo({ kind: 'start' })}>
        First
      </Button>
      <Button
        isDisabled={!hasPrevious || start === null}
        onPress={() => start !== null && onGo({ kind: 'before', cursor: start })}
      >
        Previous
      </Button>
      <Button
        isDisabled={!hasNext || end === null}
        onPress={() => end !== null && onGo({ kind: 'after', cursor: end })}
      >
        Next
      </Button>
    </nav>
  );
}

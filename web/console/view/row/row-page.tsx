import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { wordsOf } from '../../../spaces.js';
import { follow } from '../../api/follow-page.js';
import { readFamily } from '../../api/read-family.js';
import { ApiError } from '../../graphql/response.js';
import type { Family } from '../../graphql/row-queries.js';
import { formatAddress, fromAddress } from '../../state/address.js';
import { childListsOf } from '../../state/child-forms.js';
import type { ListRequest } from '../../state/list-request.js';
import type { LiveState } from '../../state/live-state.js';
import { describeError } from '../../state/messages.js';
import { fieldTitle, nameOf } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { ChildRows, RowValue } from './child-rows.js';
import { RowHistory } from './row-history.js';
import '../../style/row.css';

interface Props extends ListRequest {
  readonly live: LiveState;
}

/** The row `address.row` with its children, in place of the list. */
export const RowPage = (props: Props) => (
  <PageOfRow key={`${props.space.many} ${props.address.row}`} {...props} />
);

function PageOfRow({ live, ...request }: Props) {
  const { spaces, space, address } = request;
  const { family, interruption } = useFamily(request);
  const loaded = family instanceof ApiError ? null : family;
  const row = loaded?.row ?? null;
  // The link that has led here is gone, and its focus with it.
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    if (document.activeElement === document.body) heading.current?.focus();
  }, []);
  const one = wordsOf(space.one);
  return (
    <article class="row-page" aria-labelledby="row-title" aria-busy={family === null}>
      <header>
        <h3 id="row-title" ref={heading} tabIndex={-1}>
          {row === null ? `${one} ${fromAddress(address.row)}` : nameOf(space, row)}
        </h3>
        <a href={formatAddress({ ...address, row: '' })}>Back to {wordsOf(space.many)}</a>
        {row !== null && space.can.update && (
          <Button onPress={() => navigate({ edit: address.row })}>Edit</Button>
        )}
        {row !== null && space.can.remove && (
          <Button kind="danger" onPress={() => navigate({ remove: address.row })}>
            Remove
          </Button>
        )}
      </header>
      {family === null && <PendingNotice live={live} action="Loading" />}
      {family instanceof ApiError && (
        <p class="problem" role="alert">
          {describeError(family)}
        </p>
      )}
      {loaded?.row === null && (
        <p class="notice" role="status">
          This {one} does not exist.
        </p>
      )}
      {row !== null && (
        <>
          {interruption !== null && <p class="muted">Not live: {interruption}</p>}
          <dl>
            {space.fields.map((field) => (
              <div key={field.name} class={field.isMultiline || field.input === 'json' ? 'long' : undefined}>
                <dt>{fieldTitle(field)}</dt>
                <dd>
                  <RowValue row={row} field={field} address={address} length="whole" />
                </dd>
              </div>
            ))}
          </dl>
          {childListsOf(space, spaces).map((list) => (
            <ChildRows
              key={list.name}
              {...request}
              parent={row}
              list={list}
              found={loaded?.children?.[list.name] ?? null}
            />
          ))}
        </>
      )}
      {loaded !== null && space.history !== undefined && (
        <RowHistory {...request} version={JSON.stringify(row)} />
      )}
    </article>
  );
}

/** Null while it loads. A failed update keeps what the user is reading. */
function useFamily(request: ListRequest) {
  const { space, address } = request;
  const [family, setFamily] = useState<Family | ApiError | null>(null);
  const [interruption, onInterruption] = useState<string | null>(null);
  // A dialog can have changed a row that is only polled.
  const isInDialog = address.edit !== '' || address.remove !== '';
  // `follow` ends in a hidden tab.
  const [isHidden, setIsHidden] = useState(document.hidden);
  useEffect(() => {
    const replaced = new AbortController();
    const { signal } = replaced;
    const onRead = (next: Family | ApiError) =>
      setFamily((last) =>
        next instanceof ApiError && last !== null && !(last instanceof ApiError) ? last : next,
      );
    document.addEventListener('visibilitychange', () => setIsHidden(document.hidden), { signal });
    void follow(address, () => readFamily(request, signal), { signal, onRead, onInterruption });
    return () => replaced.abort();
  }, [space, address.read, address.node, isInDialog, isHidden]);
  return { family, interruption };
}

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import { type ConsoleAddress, buildSpaceAddress } from '../state/address.js';
import type { LiveState } from '../state/live-state.js';
import { findSpaceByName } from '../state/outdated-drafts.js';
import { lazy } from './lazy.js';
import { navigate } from './navigation.js';
import { RecordsPanel } from './records/records-panel.js';
import { Sidebar } from './sidebar.js';

const RelationsDrawing = lazy(async () => (await import('./overview/relations-drawing.js')).RelationsDrawing);

interface Props {
  /** The spaces that the user may read. */
  readonly spaces: readonly [SpaceDescription, ...SpaceDescription[]];
  /** The user's choices, parsed from the URL fragment. `address.space` is empty if no space is chosen. */
  readonly address: ConsoleAddress;
  readonly live: LiveState;
}

/**
 * The Data view: a sidebar of spaces, and either the rows of one space or a diagram of all relations. Shows the first space if the URL
 * names no known space.
 */
export function DataView({ spaces, address: requestedAddress, live }: Props) {
  const requestedName = requestedAddress.space;
  const requestedSpace = findSpaceByName(spaces, requestedName);
  const space = requestedSpace ?? spaces[0];

  // If the first space is shown in place of an unknown space, the filter and the open row in the URL do not apply, and are dropped.
  const applicableChoices =
    requestedSpace === undefined ? buildSpaceAddress(requestedAddress, '') : requestedAddress;
  const address = { ...applicableChoices, view: requestedAddress.view, space: space.many };

  // The message about the user's last action, such as "Ada was added".
  const [status, setStatus] = useState<ComponentChildren>('');
  useLayoutEffect(() => setStatus(''), [space.many]);

  // Corrects the URL to name the space that is shown, without a new history entry.
  useLayoutEffect(() => {
    if (requestedName === space.many) return;
    if (requestedSpace === undefined && requestedName !== '') {
      setStatus(`The space ${requestedName} does not exist, or needs a permission.`);
    }
    // For a renamed space only the name is replaced, because the panel corrects the other choices.
    navigate(requestedSpace === undefined ? address : { space: space.many }, 'same');
  }, [requestedName, space.many]);

  return (
    <div class="data-view">
      <Sidebar spaces={spaces} address={address} />
      <section class="panel" aria-labelledby="records-title">
        {address.view === 'relations' ? (
          <>
            <h2 id="records-title" tabIndex={-1}>
              Relations
            </h2>
            <RelationsDrawing spaces={spaces} address={address} />
          </>
        ) : (
          <RecordsPanel
            spaces={spaces}
            space={space}
            address={address}
            live={live}
            status={status}
            setStatus={setStatus}
          />
        )}
      </section>
    </div>
  );
}

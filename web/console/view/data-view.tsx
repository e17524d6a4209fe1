import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import { type Address, inSpace } from '../state/address.js';
import type { LiveState } from '../state/live-state.js';
import { lazy } from './lazy.js';
import { navigate } from './navigation.js';
import { RecordsPanel } from './records/records-panel.js';
import { Sidebar } from './sidebar.js';

const RelationsDrawing = lazy(async () => (await import('./overview/relations-drawing.js')).RelationsDrawing);

interface Props {
  /** At least one. */
  readonly spaces: readonly [SpaceDescription, ...SpaceDescription[]];
  readonly address: Address;
  readonly live: LiveState;
}

/** The spaces, and the rows of one of them. */
export function DataView({ spaces, address: chosen, live }: Props) {
  const found =
    spaces.find(({ many }) => many === chosen.space) ??
    spaces.find(({ formerMany }) => formerMany === chosen.space);
  const space = found ?? spaces[0];
  // The filter and the open row of an unknown space must not be applied to another one.
  const address = {
    ...(found === undefined ? inSpace(chosen, '') : chosen),
    view: chosen.view,
    space: space.many,
  };
  const [status, setStatus] = useState<ComponentChildren>('');
  useLayoutEffect(() => setStatus(''), [space.many]);
  useLayoutEffect(() => {
    if (chosen.space === space.many) return;
    if (found === undefined && chosen.space !== '')
      setStatus(`The space ${chosen.space} does not exist, or needs a permission.`);
    navigate(address, 'same');
  }, [chosen.space, space.many]);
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

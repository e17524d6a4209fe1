import { type SpaceDescription, camelCaseToTitle } from '../../spaces.js';
import { type ConsoleAddress, formatConsoleAddress, buildSpaceAddress } from '../state/address.js';
import { useMediaQuery } from './hooks.js';
import { lazy } from './lazy.js';
import { navigate } from './navigation.js';
import { Select } from './select.js';

const SpaceSearch = lazy(async () => (await import('./name-search.js')).SpaceSearch);

/** About as many links as fit on a screen. */
const maxSpacesWithoutSearch = 20;

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly address: ConsoleAddress;
}

/** The id of the diagram of relations. The id of a space is its plural name. */
const relationsId = '';

const formatTitle = (id: string): string => (id === relationsId ? 'Relations' : camelCaseToTitle(id));

/** Focuses the heading of the main panel, so that keyboard users need not tab through the rest of the sidebar. */
export const focusDataHeading = (): void => document.getElementById('records-title')?.focus();

/**
 * Links to each space and to the diagram of their relations. A narrow screen gets a drop-down, because a list of links would push the
 * rows out of view.
 */
export function Sidebar({ spaces, address }: Props) {
  const isNarrowScreen = useMediaQuery('(max-width: 800px)');
  const names = spaces.map(({ many }) => many);
  const currentId = address.view === 'relations' ? relationsId : address.space;

  function buildItemAddress(id: string): ConsoleAddress {
    if (id === relationsId) return { ...buildSpaceAddress(address, address.space), view: 'relations' };
    return buildSpaceAddress(address, id);
  }

  if (isNarrowScreen) {
    return (
      <nav class="space-bar" aria-label="Spaces">
        <Select
          aria-label="Space"
          value={currentId}
          options={[...names, relationsId].map((id) => [id, formatTitle(id)])}
          onInput={(id) => navigate(buildItemAddress(id))}
        />
        <ManualLinks />
      </nav>
    );
  }

  const renderLink = (id: string) => (
    <a
      key={id}
      href={formatConsoleAddress(buildItemAddress(id))}
      title={formatTitle(id)}
      aria-current={id === currentId && 'page'}
      ref={id === currentId ? reveal : null}
      onClick={focusDataHeading}
    >
      {formatTitle(id)}
    </a>
  );
  return (
    <nav class="sidebar" aria-label="Spaces">
      {names.length > maxSpacesWithoutSearch ? (
        <SpaceSearch label="Find a space" names={names} initialNames={names} renderLink={renderLink} />
      ) : (
        names.map(renderLink)
      )}
      <hr />
      {renderLink(relationsId)}
      <ManualLinks />
    </nav>
  );
}

/** The build of the console puts the manual here. */
const manualPath = './pages/console/assets/manual';

function ManualLinks() {
  return (
    <>
      <a class="manual-link" href={`${manualPath}/spaces.html`} target="_blank">
        Add a space
      </a>
      <a class="manual-link" href={`${manualPath}/README.html`} target="_blank">
        Manual
      </a>
    </>
  );
}

const reveal = (link: Element | null): void => link?.scrollIntoView({ block: 'nearest' });

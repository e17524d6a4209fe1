import { type SpaceDescription, camelCaseToTitle } from '../../spaces.js';
import { type ConsoleAddress, formatConsoleAddress, buildSpaceAddress } from '../state/address.js';
import { useMediaQuery } from './hooks.js';
import { navigate } from './navigation.js';
import { Select } from './select.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly address: ConsoleAddress;
}

interface SidebarItem {
  /** The plural name of a space, or empty for the diagram of relations. */
  readonly id: string;
  readonly title: string;
}

const relationsItem: SidebarItem = { id: '', title: 'Relations' };

/** Focuses the heading of the main panel, so that keyboard users need not tab through the rest of the sidebar. */
export const focusDataHeading = (): void => document.getElementById('records-title')?.focus();

/**
 * Links to each space and to the diagram of their relations. A narrow screen gets a drop-down, because a list of links would push the
 * rows out of view.
 */
export function Sidebar({ spaces, address }: Props) {
  const isNarrowScreen = useMediaQuery('(max-width: 800px)');
  const spaceItems = spaces.map((space) => ({ id: space.many, title: camelCaseToTitle(space.many) }));
  const currentId = address.view === 'relations' ? relationsItem.id : address.space;

  function buildItemAddress(id: string): ConsoleAddress {
    if (id === relationsItem.id) return { ...buildSpaceAddress(address, address.space), view: 'relations' };
    return buildSpaceAddress(address, id);
  }

  if (isNarrowScreen) {
    const items = [...spaceItems, relationsItem];
    return (
      <nav aria-label="Spaces">
        <Select
          aria-label="Space"
          value={currentId}
          options={items.map(({ id, title }) => [id, title])}
          onInput={(id) => navigate(buildItemAddress(id))}
        />
      </nav>
    );
  }

  const renderLink = ({ id, title }: SidebarItem) => (
    <a
      key={id}
      href={formatConsoleAddress(buildItemAddress(id))}
      title={title}
      aria-current={id === currentId && 'page'}
      onClick={focusDataHeading}
    >
      {title}
    </a>
  );
  return (
    <nav class="sidebar" aria-label="Spaces">
      {spaceItems.map(renderLink)}
      <hr />
      {renderLink(relationsItem)}
    </nav>
  );
}

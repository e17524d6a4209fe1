import { type SpaceDescription, titleOf } from '../../spaces.js';
import { type Address, formatAddress, inSpace } from '../state/address.js';
import { useMedia } from './hooks.js';
import { navigate } from './navigation.js';
import { Select } from './select.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly address: Address;
}

/** Saves keyboard users the way past all other spaces. */
export const focusData = (): void => document.getElementById('records-title')?.focus();

/** The spaces, as links. On a narrow screen, a list of them would push the rows out of view. */
export function Sidebar({ spaces, address }: Props) {
  const current = address.view === 'relations' ? '' : address.space;
  const addressOf = (many: string): Address =>
    many === '' ? { ...inSpace(address, address.space), view: 'relations' } : inSpace(address, many);
  const named = spaces.map(({ many }) => [many, titleOf(many)] as const);
  const drawing = ['', 'Relations'] as const;
  const link = ([many, title]: readonly [string, string]) => (
    <a
      key={many}
      href={formatAddress(addressOf(many))}
      title={title}
      aria-current={many === current && 'page'}
      onClick={focusData}
    >
      {title}
    </a>
  );
  return useMedia('(max-width: 800px)') ? (
    <nav aria-label="Spaces">
      <Select
        aria-label="Space"
        value={current}
        options={[...named, drawing]}
        onInput={(many) => navigate(addressOf(many))}
      />
    </nav>
  ) : (
    <nav class="sidebar" aria-label="Spaces">
      {named.map(link)}
      <hr />
      {link(drawing)}
    </nav>
  );
}

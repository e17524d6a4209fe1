import { type ConsoleAddress, formatConsoleAddress } from '../state/address.js';

interface Props {
  readonly label: string;
  readonly tabs: readonly {
    readonly name: string;
    readonly to: ConsoleAddress;
    readonly isCurrent: boolean;
  }[];
}

/** A row of tabs. Each tab is a link, so that it can be opened in a second window. */
export function Tabs({ label, tabs }: Props) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ name, to, isCurrent }) => (
        <a key={name} href={formatConsoleAddress(to)} aria-current={isCurrent && 'page'}>
          {name}
        </a>
      ))}
    </nav>
  );
}

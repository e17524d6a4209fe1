import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { searchByName } from '../state/name-search.js';
import '../style/name-search.css';

interface InputProps {
  readonly label: string;
  readonly text: string;
  readonly onInput: (text: string) => void;
}

/** The box in which the user types a part of a name. */
export const NameInput = ({ label, text, onInput }: InputProps) => (
  <input
    type="search"
    class="name-search"
    aria-label={label}
    placeholder={label}
    autocomplete="off"
    value={text}
    onInput={({ currentTarget }) => onInput(currentTarget.value)}
    // Enter would save a form around the box.
    onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
  />
);

interface Props {
  readonly label: string;
  /** The plural names of the spaces that can be found. */
  readonly names: readonly string[];
  /** The spaces that are listed while nothing is typed. */
  readonly initialNames: readonly string[];
  readonly renderLink: (name: string) => ComponentChildren;
}

const stepsByKey: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

/** A search box above links to spaces. Enter follows the first link, and the arrow keys move between the box and the links. */
export function SpaceSearch({ label, names, initialNames, renderLink }: Props) {
  const [text, setText] = useState('');
  const container = useRef<HTMLDivElement>(null);
  const isSearching = text.trim() !== '';
  const listedNames = isSearching ? searchByName(names, text, (name) => name) : initialNames;

  function handleKey(event: KeyboardEvent): void {
    const stops = [...(container.current?.querySelectorAll<HTMLElement>('input, a') ?? [])];
    const index = stops.findIndex((stop) => stop === event.target);
    if (event.key === 'Enter' && index === 0 && isSearching) {
      stops[1]?.click();
      setText('');
    }

    const step = stepsByKey[event.key];
    if (step === undefined) return;
    event.preventDefault();
    stops[index + step]?.focus();
  }

  return (
    <div ref={container} class="space-search" onKeyDown={handleKey}>
      <NameInput label={label} text={text} onInput={setText} />
      <div key={text} class="found-spaces">
        {listedNames.map(renderLink)}
      </div>
      <p class="muted" role="status">
        {isSearching && listedNames.length === 0 && 'No such space'}
      </p>
    </div>
  );
}

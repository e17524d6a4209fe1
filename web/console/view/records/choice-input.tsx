import { useRef } from 'preact/hooks';
import { type DropDownOptions, Select } from '../select.js';
import type { ValueInputProps } from './value-input-props.js';

interface Props extends Omit<ValueInputProps, 'field' | 'type'> {
  readonly options: DropDownOptions;
  /** True if the list begins with an empty option. */
  readonly canBeEmpty: boolean;
}

/**
 * A select with its own type-ahead. If no option matches the typed text, that text becomes the value, so that the
 * validation rejects it. The browser's type-ahead would silently keep the option that the first letters have matched.
 */
export function ChoiceInput({ options, canBeEmpty, placeholder, onInput, ...attributes }: Props) {
  const typedText = useRef('');
  const valueBeforeTyping = useRef(attributes.value);

  /** Selects the option that matches the text. Erasing the whole text restores the value from before the typing. */
  function setTypedText(text: string): void {
    if (typedText.current === '') valueBeforeTyping.current = attributes.value;
    typedText.current = text;

    if (text === '') onInput(valueBeforeTyping.current);
    else onInput(findTypedOption(text, options) ?? text);
  }

  function forgetTypedText(): void {
    typedText.current = '';
  }

  function appendCharacter(event: KeyboardEvent): void {
    const opensList = event.key === ' ' && typedText.current === '';
    if (!isCharacterKey(event) || opensList) return;
    event.preventDefault();
    setTypedText(typedText.current + event.key);
  }

  function eraseOnBackspace(event: KeyboardEvent): void {
    if (event.key !== 'Backspace' || typedText.current === '') return;
    const withoutLastCharacter = typedText.current.replace(/.$/u, '');
    setTypedText(withoutLastCharacter);
  }

  const emptyOptionLabel = placeholder === undefined ? '' : `(${placeholder})`;
  return (
    <Select
      {...attributes}
      options={canBeEmpty ? [['', emptyOptionLabel], ...options] : options}
      onKeyPress={appendCharacter}
      onKeyDown={eraseOnBackspace}
      onBlur={forgetTypedText}
      onInput={(value) => {
        forgetTypedText();
        onInput(value);
      }}
    />
  );
}

/** Returns the value of the option whose label is the text, or else begins with it, ignoring case. Null if no label matches. */
function findTypedOption(text: string, options: DropDownOptions): string | null {
  const lowerCaseText = text.toLowerCase();
  const option =
    options.find(([, label]) => label === text) ??
    options.find(([, label]) => label.toLowerCase() === lowerCaseText) ??
    options.find(([, label]) => label.toLowerCase().startsWith(lowerCaseText));
  if (option === undefined) return null;

  const [value] = option;
  return value;
}

function isCharacterKey({ key, metaKey, ctrlKey, altKey }: KeyboardEvent): boolean {
  const isSingleCharacter = /^.$/u.test(key);
  // Ctrl together with Alt is no shortcut: some systems report AltGr, which types characters, in that way.
  const hasShortcutModifier = metaKey || ctrlKey !== altKey;
  return isSingleCharacter && !hasShortcutModifier;
}

import { useRef } from 'preact/hooks';
import { type Options, Select } from '../select.js';
import type { ValueInputProps } from './value-input-props.js';

interface Props extends Omit<ValueInputProps, 'field' | 'type'> {
  readonly options: Options;
}

/** The value of the option whose label is the typed text, or else begins with it, in any case. Null if there is no such option. */
function findTypedOption(typed: string, options: Options): string | null {
  const lowerCase = typed.toLowerCase();
  const option =
    options.find(([, label]) => label === typed) ??
    options.find(([, label]) => label.toLowerCase() === lowerCase) ??
    options.find(([, label]) => label.toLowerCase().startsWith(lowerCase));
  return option?.[0] ?? null;
}

/**
 * A select that keeps a typed text if no option begins with it, so that the text is refused. A browser would keep the option that
 * the first letters have matched.
 */
export function ChoiceInput({ options, placeholder, onInput, ...attributes }: Props) {
  const typed = useRef('');
  const valueBeforeTyping = useRef(attributes.value);

  function type(text: string): void {
    if (typed.current === '') valueBeforeTyping.current = attributes.value;
    typed.current = text;
    onInput(text === '' ? valueBeforeTyping.current : (findTypedOption(text, options) ?? text));
  }

  function onKeyPress(event: KeyboardEvent): void {
    const isCharacter = /^.$/u.test(event.key) && !event.metaKey && event.ctrlKey === event.altKey;
    const opensList = event.key === ' ' && typed.current === '';
    if (!isCharacter || opensList) return;
    event.preventDefault();
    type(typed.current + event.key);
  }

  function onKeyDown(event: KeyboardEvent): void {
    if (event.key === 'Backspace' && typed.current !== '') type(typed.current.replace(/.$/u, ''));
  }

  const none = placeholder === undefined ? '' : `(${placeholder})`;
  return (
    <Select
      {...attributes}
      options={[['', none], ...options]}
      onKeyPress={onKeyPress}
      onKeyDown={onKeyDown}
      onBlur={() => (typed.current = '')}
      onInput={(value) => {
        typed.current = '';
        onInput(value);
      }}
    />
  );
}

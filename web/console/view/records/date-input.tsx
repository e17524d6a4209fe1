import { useLayoutEffect, useRef } from 'preact/hooks';
import { readDate, readTime } from '../../state/date-text.js';
import type { ValueInputProps } from './value-input-props.js';

interface Props extends Omit<ValueInputProps, 'field' | 'type'> {
  /** True for a date with a time of day. */
  readonly hasTime: boolean;
}

/** The text that `onInput` gets for a partly typed date, so that validation fails. The browser's value is '', which would mean no date. */
const incompleteDate = 'incomplete';

/** The browser's date input. Its value is assigned only when it differs, because an assignment erases a partly typed date. */
export function DateInput({ value, onInput, hasTime, ...attributes }: Props) {
  const input = useRef<HTMLInputElement>(null);
  // `value` keeps its spelling and all its digits until the user edits it.
  const displayText = toBrowserText(value, { hasTime });
  // `displayText` in the browser's spelling, which omits zero seconds. Any other text is an edit by the user.
  const uneditedText = useRef('');

  function readInputText(): string {
    if (input.current === null) return '';
    return input.current.validity.badInput ? incompleteDate : input.current.value;
  }

  useLayoutEffect(() => {
    const isIncomplete = displayText === incompleteDate;
    if (input.current !== null && toBrowserText(readInputText(), { hasTime }) !== displayText) {
      input.current.value = isIncomplete ? '' : displayText;
    }
    uneditedText.current = isIncomplete ? incompleteDate : readInputText();
  }, [displayText]);

  function reportIfEdited(): void {
    const text = readInputText();
    if (text === uneditedText.current) return;
    input.current?.setCustomValidity('');
    onInput(text);
  }

  /** The browser's input ignores pasted text. It cannot show an invalid text either, so the problem appears in the browser's bubble. */
  function reportPastedText(event: ClipboardEvent): void {
    const text = event.clipboardData?.getData('text/plain').trim() ?? '';
    if (input.current === null || document.activeElement !== input.current || text === '') return;
    event.preventDefault();

    const { problem } = hasTime ? readTime(text) : readDate(text);
    input.current.setCustomValidity(problem ?? '');
    if (problem === undefined) onInput(text);
    else input.current.reportValidity();
  }

  // A date input has no text cursor, so a browser can send the event to another element.
  useLayoutEffect(() => {
    document.addEventListener('paste', reportPastedText);
    return () => document.removeEventListener('paste', reportPastedText);
  });

  // Browsers send no `input` event for a new date until it is complete, so `keyup` and `blur` are watched too.
  return (
    <input
      {...attributes}
      ref={input}
      type={hasTime ? 'datetime-local' : 'date'}
      // A step of one second makes the browser show the seconds of a time.
      step={1}
      onInput={reportIfEdited}
      onKeyUp={reportIfEdited}
      onBlur={reportIfEdited}
    />
  );
}

/** Converts a date to the only spelling that the browser's input shows: without a zone, and no finer than milliseconds. */
function toBrowserText(text: string, { hasTime }: Pick<Props, 'hasTime'>): string {
  if (text === incompleteDate) return text;
  const { value = '' } = hasTime ? readTime(text) : readDate(text);
  return value.slice(0, 'YYYY-MM-DDThh:mm:ss.sss'.length);
}

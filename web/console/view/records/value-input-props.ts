import type { FieldDescription } from '../../../spaces.js';
import type { ChosenRow, SharedValue } from '../../state/shared-values.js';

/** What the constraints of a field leave to choose. A filter has no such limits. */
export interface ChoiceLimits {
  /** The values of an enum that are offered, with '' for an empty input. Null offers all values. */
  readonly allowedValues?: readonly string[] | null | undefined;
  /** The values that a row must have to be suggested for a reference. */
  readonly sharedValues?: readonly SharedValue[] | undefined;
}

/** The props of every input that edits the value of a field. Most are passed on as HTML attributes. */
export interface ValueInputProps {
  readonly id?: string;
  readonly name: string;
  readonly field: FieldDescription;
  /** The text in the input, which need not be a valid value of the field. */
  readonly value: string;
  /** `chosen` is present if the text stands for a suggested row that the user has picked. */
  readonly onInput: (value: string, chosen?: ChosenRow) => void;
  /** `search` in a filter; `text`, the default, in a form or a table cell. */
  readonly type?: 'search' | 'text';
  readonly placeholder?: string | undefined;
  readonly required?: boolean;
  readonly 'aria-label'?: string;
  readonly 'aria-invalid': boolean;
  readonly 'aria-describedby'?: string | undefined;
}

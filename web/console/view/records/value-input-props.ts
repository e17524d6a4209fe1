import type { FieldDescription } from '../../../spaces.js';

/** What each input for the values of a field takes. */
export interface ValueInputProps {
  readonly id?: string;
  readonly name: string;
  readonly field: FieldDescription;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly type?: 'search' | 'text';
  readonly title?: string | undefined;
  readonly placeholder?: string | undefined;
  readonly required?: boolean;
  readonly 'aria-label'?: string;
  readonly 'aria-invalid': boolean;
  readonly 'aria-describedby'?: string | undefined;
}

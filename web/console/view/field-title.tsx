import type { FieldDescription } from '../../spaces.js';
import { formatFieldTitle } from '../state/values.js';

/** The title above the values of a field. It says if a derived value, such as a sum, can lack what rules hide. */
export const FieldTitle = ({ field }: { readonly field: FieldDescription }) => (
  <>
    {formatFieldTitle(field)}
    {field.omitsHidden && (
      <small title="Leaves out the rows and values that are hidden from you"> (visible only)</small>
    )}
  </>
);

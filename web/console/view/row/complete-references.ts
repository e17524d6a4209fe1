import { completeReference } from '../../api/find-rows.js';
import { ApiError } from '../../graphql/response.js';
import type { ChildChange, ChildChanges } from '../../state/child-changes.js';
import {
  type ChildEdits,
  type FamilyForm,
  type PrefixedForm,
  buildStoredChildForm,
  listChildForms,
} from '../../state/child-forms.js';
import { describeError } from '../../state/messages.js';
import type { Edits, FormProblems } from '../../state/record-form.js';
import { listSharedValues } from '../../state/shared-values.js';

interface CompletedForm {
  /** The edits of the main row. */
  readonly edits: Edits;
  /** The edits of the new child rows. */
  readonly children: ChildEdits;
  readonly changes: ChildChanges;
  /** An error message for each reference whose text matches several rows, by input name. */
  readonly ambiguities: FormProblems;
}

/**
 * Looks up the references that the user has typed into the form of a row and of its child rows. A text that
 * identifies one row, such as `Research`, becomes a reference with the id: `12 · Research`. All other texts stay.
 * Rejects if a lookup fails.
 */
export async function completeFormReferences(family: FamilyForm): Promise<CompletedForm> {
  const ambiguities: Record<string, string> = {};

  /** Resolves to the completed edits of one row, and adds its ambiguous references to `ambiguities`. */
  async function completeRow({ prefix, space, form }: PrefixedForm): Promise<Edits> {
    const completedEdits = { ...form.edits };
    for (const field of space.fields) {
      const edit = completedEdits[field.name];
      if (edit === undefined || edit.formerValue !== undefined) continue;

      try {
        const sharedValues = listSharedValues({ space, form }, field);
        const text = await completeReference(field, edit.text, { sharedValues });
        completedEdits[field.name] = { ...edit, text };
      } catch (error) {
        const isAmbiguous = error instanceof ApiError && error.code === 'BAD_USER_INPUT';
        if (!isAmbiguous) throw error;
        ambiguities[prefix + field.name] = describeError(error);
      }
    }
    return completedEdits;
  }

  const children: Record<string, readonly Edits[]> = {};
  const changes: Record<string, readonly ChildChange[]> = {};
  for (const list of family.lists) {
    const childForms = listChildForms(family, list);
    children[list.name] = await Promise.all(childForms.map(completeRow));

    const listChanges = family.changes[list.name];
    if (listChanges === undefined) continue;
    const completeChange = async (change: ChildChange): Promise<ChildChange> => {
      if (change.isRemoved) return change;
      return { ...change, edits: await completeRow(buildStoredChildForm(family, list, change)) };
    };
    changes[list.name] = await Promise.all(listChanges.map(completeChange));
  }

  const edits = await completeRow({ prefix: '', space: family.space, form: family.form });
  return { edits, children, changes, ambiguities };
}

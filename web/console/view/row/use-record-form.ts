import { useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { knownSpaces } from '../../api/known-spaces.js';
import { inputErrorOf } from '../../api/mutate.js';
import { type Row, writeOperation } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type Address, toAddress } from '../../state/address.js';
import {
  type ChildEdits,
  childListsOf,
  type FamilyForm,
  parseFamily,
  type Part,
  partsOfList,
  placesOf,
  withoutBlanks,
} from '../../state/child-forms.js';
import { filterFieldsOf, problemOfCondition } from '../../state/conditions.js';
import { describeError } from '../../state/messages.js';
import { type Edits, filledBy, type FormProblems, inputsOf, problemsOf } from '../../state/record-form.js';
import { readDraft, writeDraft } from '../drafts.js';
import { useMutation } from '../use-mutation.js';

interface Typed {
  readonly edits: Edits;
  readonly children: ChildEdits;
}

/** What the user has typed for a row and its new children, the problems with it, and the mutation that saves it. */
export function useRecordForm(space: SpaceDescription, row: Row | null, address: Address) {
  const kind = row === null ? 'add' : 'update';
  const draftName = `${space.many} edit ${row === null ? 'new' : toAddress(row.id)}`;
  const read = (): Typed => ({
    edits: readDraft(draftName).edits,
    children: readDraft(draftName).children ?? {},
  });
  const [typed, setTyped] = useState(read);
  /** Replace the error of the last mutation. */
  const [ownProblems, setOwnProblems] = useState<FormProblems | null>(null);
  /** The texts of the last attempt. A problem is shown until its text changes. */
  const [tried, setTried] = useState<ReadonlyMap<string, string> | null>(null);
  const operation = writeOperation(kind, space);
  const { isPending, error, submit } = useMutation(operation, draftName);
  const lists = childListsOf(space, knownSpaces(), kind);
  const filter = address.filter.filter(
    (each) => problemOfCondition(filterFieldsOf(space, knownSpaces()), each) === null,
  );
  const familyOf = ({ edits, children }: Typed): FamilyForm => ({
    space,
    form: { row, edits, filled: filledBy({ ...address, filter }) },
    lists,
    children,
  });
  const family = familyOf(typed);

  function edit(changes: Partial<Typed>): void {
    writeDraft(draftName, changes);
    setTyped(read());
  }

  async function readInput(): Promise<object | null> {
    edit({ children: withoutBlanks(read().children) });
    const given = read();
    const { unclear, ...completed } = await completeAll(familyOf(given));
    // The form shows what is sent, and a retry sends it again. Texts that were typed meanwhile stay.
    if (JSON.stringify(read()) === JSON.stringify(given)) edit(completed);
    const sent = familyOf(completed);
    setTried(textsOf(sent));
    const { input, problems, isRefused } = parseFamily(sent);
    if (Object.keys({ ...problems, ...unclear }).length === 0) return input;
    const refusal = isRefused ? await inputErrorOf(operation, input) : null;
    setOwnProblems({ ...(refusal && problemsOf(placesOf(sent), refusal)), ...problems, ...unclear });
    return null;
  }

  const texts = textsOf(family);
  const found = Object.entries(ownProblems ?? (error === null ? {} : problemsOf(placesOf(family), error)));
  return {
    family,
    edited: inputsOf(space, row).filter(({ name }) => Object.hasOwn(typed.edits, name)),
    editedLists: lists.filter(({ name }) => (withoutBlanks(typed.children)[name] ?? []).length > 0),
    problems: Object.fromEntries(
      found.filter(([place]) => tried === null || tried.get(place) === texts.get(place)),
    ),
    /** A new value for each failed attempt. */
    failure: ownProblems ?? error,
    error,
    isPending,
    edit,
    currentEdits: () => read().edits,
    clearProblems: () => setOwnProblems({}),
    discard: () => writeDraft(draftName, null),
    /** Resolves to null if it fails. */
    save() {
      setOwnProblems(null);
      setTried(null);
      return submit(readInput);
    },
  };
}

/** What was typed, by the places of the problems. */
function textsOf(family: FamilyForm): ReadonlyMap<string, string> {
  const parts = [{ ...family, prefix: '' }, ...family.lists.flatMap((list) => partsOfList(family, list))];
  return new Map(
    parts.flatMap(({ prefix, form }) =>
      Object.entries(form.edits).map(([name, { text }]) => [prefix + name, text]),
    ),
  );
}

/** Completes the references that were typed. `unclear` has the problems of those that stand for several rows. */
async function completeAll(family: FamilyForm): Promise<Typed & { readonly unclear: FormProblems }> {
  const unclear: Record<string, string> = {};
  async function complete({ prefix, space, form }: Part): Promise<Edits> {
    const edits = { ...form.edits };
    for (const field of space.fields) {
      const edit = edits[field.name];
      try {
        if (edit !== undefined)
          edits[field.name] = { ...edit, text: await completeReference(field, edit.text) };
      } catch (error) {
        if (!(error instanceof ApiError) || error.code !== 'BAD_USER_INPUT') throw error;
        unclear[prefix + field.name] = describeError(error);
      }
    }
    return edits;
  }
  const children: Record<string, readonly Edits[]> = {};
  for (const list of family.lists)
    children[list.name] = await Promise.all(partsOfList(family, list).map(complete));
  return { edits: await complete({ ...family, prefix: '' }), children, unclear };
}

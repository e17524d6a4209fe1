import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { mutate, newIdempotencyKey } from '../../api/mutate.js';
import { query } from '../../api/query.js';
import { fieldValueOf, type Row, rowOperation, writeOperation } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type Edits, parseForm, problemsOf } from '../../state/record-form.js';
import { formatValue, parseValue } from '../../state/values.js';

export interface CellPlace {
  readonly space: SpaceDescription;
  readonly row: Row;
  readonly field: FieldDescription;
}

export type Edit = Edits[string];

interface Outcome {
  /** As it is stored now: after the write, or after a conflict. Otherwise null. */
  readonly row: Row | null;
  /** Null if the text is stored. */
  readonly problem: string | null;
}

/** Changes one field, if it still has the value that the user saw. Rejects only with the signal's reason. */
export async function writeCell(place: CellPlace, edit: Edit, signal: AbortSignal): Promise<Outcome> {
  try {
    return await update(place, { ...edit, text: await completeReference(place.field, edit.text) }, signal);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { row: null, problem: Object.values(problemsOf([place.field], error)).join(' ') };
  }
}

async function update({ space, row, field }: CellPlace, edit: Edit, signal: AbortSignal): Promise<Outcome> {
  const { input, problems } = parseForm(space, { row, edits: { [field.name]: edit } });
  const problem = problems[field.name];
  if (problem !== undefined) return { row: null, problem };
  try {
    const keyed = { ...input, idempotencyKey: newIdempotencyKey() };
    return { row: (await mutate(writeOperation('update', space), keyed, signal)).row, problem: null };
  } catch (error) {
    if (!(error instanceof ApiError) || !error.code.endsWith('_CHANGED')) throw error;
    const { row: current } = await query(rowOperation(space), { id: row.id }, signal);
    if (current === null) throw error;
    // An earlier attempt, whose response was lost, can have stored it.
    const value = fieldValueOf(current, field);
    const isStored = value !== null && value === parseValue(edit.text, field);
    return {
      row: current,
      problem: isStored ? null : `Changed in the meantime to: ${formatValue(current, field)}`,
    };
  }
}

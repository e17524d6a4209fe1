import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { mutate, newIdempotencyKey } from '../../api/mutate.js';
import { query } from '../../api/query.js';
import { fieldValueOf, type Row, rowOperation, writeOperation } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type Edit, parseForm, problemsOf } from '../../state/record-form.js';
import { formatValue, parseValue, relatedLabel } from '../../state/values.js';

export interface CellPlace {
  readonly space: SpaceDescription;
  readonly row: Row;
  readonly field: FieldDescription;
}

interface Outcome {
  /** As it is stored now: after the write, or after a conflict. Otherwise null. */
  readonly row: Row | null;
  /** Null if the text is stored. */
  readonly problem: string | null;
}

/** True if the row has the value that a write of this text stores. */
export function hasText(row: Row, field: FieldDescription, text: string): boolean {
  const [value, trimmed] = [fieldValueOf(row, field), text.trim()];
  if (value === null) return trimmed === '' && field.isReadable && !field.hasReadRule;
  return (
    [text, trimmed].some((each) => parseValue(each, field) === value) || trimmed === relatedLabel(row, field)
  );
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
    return {
      row: current,
      problem: hasText(current, field, edit.text)
        ? null
        : `Changed in the meantime to: ${formatValue(current, field)}`,
    };
  }
}

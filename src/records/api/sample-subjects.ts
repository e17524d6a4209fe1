import type { RecordContext } from '../context.js';
import { listClaimComparisons } from '../model/claim-comparisons.js';
import { Row } from '../model/row.js';
import { findField, listDeclaredSpaces, type Space, type SpaceField } from '../model/space.js';
import { everyRow } from '../query/filter.js';
import { leaderMode } from '../query/read-mode.js';
import { createFirstRowsRead } from '../query/read.js';

/** As many as fit into two lines of a dialog. */
const maxSubjects = 8;
/** One user can own many of the first rows. */
const rowsPerField = 100;
/** The dialog waits for the subjects, but is of use without them. */
const timeLimitMs = 2_000;

interface SampleSubjects {
  readonly subjects: readonly string[];
  /** True if the rows name further subjects, or can do so because not all rows were read. */
  readonly hasMoreSubjects: boolean;
}

/** Resolves to a few stored values of the fields that rules compare with the claim `sub`. Skips spaces that cannot be read now. */
export async function readSampleSubjects({ spaces, store }: RecordContext): Promise<SampleSubjects> {
  const reads = [...collectSubjectFields(spaces)].map(async ([field, space]) => {
    const read = createFirstRowsRead({ space, filter: everyRow, mode: leaderMode }, rowsPerField);
    const { rows } = await store.withTimeLimit(timeLimitMs).read(read);
    return rows.map((row) => String(Row.idPart(row, field) ?? ''));
  });
  const results = await Promise.allSettled(reads);
  const subjects = new Set(results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])));
  subjects.delete('');
  const hasUnreadRows = results.some(
    (result) => result.status === 'rejected' || result.value.length === rowsPerField,
  );
  return {
    subjects: [...subjects].slice(0, maxSubjects),
    hasMoreSubjects: subjects.size > maxSubjects || hasUnreadRows,
  };
}

function collectSubjectFields(spaces: readonly Space[]): ReadonlyMap<SpaceField, Space> {
  const comparisons = listDeclaredSpaces(spaces).flatMap((space) => listClaimComparisons(space, spaces));
  const ofSubject = comparisons.filter(({ claim }) => claim === 'sub');
  return new Map(ofSubject.map(({ space, fieldName }) => [findField(fieldName, space), space]));
}

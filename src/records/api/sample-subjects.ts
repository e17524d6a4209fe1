import type { RecordContext } from '../context.js';
import { Row } from '../model/row.js';
import type { Rule } from '../model/rule.js';
import { findField, findSpace, listDeclaredSpaces, type Space, type SpaceField } from '../model/space.js';
import { everyRow } from '../query/filter.js';
import { leaderMode } from '../query/read-mode.js';
import { createFirstRowsRead } from '../query/read.js';

/** As many as fit into two lines of a dialog. */
const maxSubjects = 8;
/** One user can own many of the first rows. */
const rowsPerField = 100;
/** The dialog waits for the subjects, but is of use without them. */
const timeLimitMs = 2_000;

/** Resolves to a few stored values of the fields that rules compare with the claim `sub`. Skips spaces that cannot be read now. */
export async function readSampleSubjects({ spaces, store }: RecordContext): Promise<readonly string[]> {
  const reads = [...collectSubjectFields(spaces)].map(async ([field, space]) => {
    const read = createFirstRowsRead({ space, filter: everyRow, mode: leaderMode }, rowsPerField);
    const { rows } = await store.withTimeLimit(timeLimitMs).read(read);
    return rows.map((row) => String(Row.idPart(row, field) ?? ''));
  });
  const results = await Promise.allSettled(reads);
  const subjects = new Set(results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])));
  subjects.delete('');
  return [...subjects].slice(0, maxSubjects);
}

function collectSubjectFields(spaces: readonly Space[]): ReadonlyMap<SpaceField, Space> {
  const fields = new Map<SpaceField, Space>();

  function visit(rule: Rule, space: Space): void {
    if (typeof rule === 'boolean') return;
    if (rule.kind === 'claim' && rule.claim === 'sub') fields.set(findField(rule.field, space), space);
    if (rule.kind === 'relation') visit(rule.rule, findSpace(rule.space, spaces));
    if (rule.kind === 'not') visit(rule.rule, space);
    if ('rules' in rule) for (const part of rule.rules) visit(part, space);
  }

  for (const space of listDeclaredSpaces(spaces)) {
    for (const rule of space.rules.values()) visit(rule, space);
  }
  return fields;
}

import { KeyIndex } from '../../../import-export/import/key-index.js';
import type { TableRecord } from '../../../import-export/read/table.js';
import { privateField } from './column-names.js';
import type { FieldDraft, SpaceDraft } from './draft.js';
import { verbatimField } from './probes.js';
import type { TableSurvey } from './survey.js';

/* "Namesakes" are rows with equal labels, such as the races of several years that are all called Monaco Grand Prix. */

/** Bounds the memory for a large table. So many namesakes are enough to choose a field. */
const maxNamesakes = 5_000;
/** A longer string would crowd out the name. */
const maxTextLength = 40;
/** A year still suits the races if one of them was held twice in a year. */
const minDistinctShare = 0.95;

const editionField = /(^|_)(year|season|edition|version|volume)$/;

/** If rows have equal labels, adds a field to the label that tells them apart. */
export async function distinguishNamesakes(draft: SpaceDraft, label: readonly FieldDraft[]): Promise<void> {
  const names = label.map(({ entry }) => entry.name);
  const hasKey = draft.key.every((field) => label.includes(field));
  if (label.length === 0 || hasKey) return;

  const namesakes = await findNamesakes(draft.survey, label);
  if (namesakes.length === 0) return;

  const distinguishes = (field: FieldDraft): boolean => {
    const withValue = namesakes.filter((record) => readLabel(record, [field]) !== '');
    const labels = new Set(withValue.map((record) => readLabel(record, [...label, field])));
    return labels.size >= minDistinctShare * namesakes.length;
  };
  const found = listCandidates(draft).find(distinguishes);
  const added = found === undefined ? draft.key.filter((field) => !label.includes(field)) : [found];
  draft.label = [...label, ...added];
  const addedNames = added.map(({ entry }) => entry.name).join(' and ');
  draft.guesses.push(`rows share their ${names.join(' and ')}, so the label also has ${addedNames}`);
}

/** Lists the fields that people would recognize beside a name, the best first. An amount differs only by chance. */
function listCandidates({ fields }: SpaceDraft): readonly FieldDraft[] {
  const suitable = fields.filter(({ entry, column }) => {
    const isShort = column !== null && column.profile.longestLength <= maxTextLength && !entry.multiline;
    return isShort && !privateField.test(entry.name);
  });
  const ownValues = suitable.filter(({ entry }) => entry.references === undefined);
  return [
    // The years of races can be the ids of a table of seasons.
    ...suitable.filter(({ column }) => editionField.test(column?.name ?? '')),
    ...ownValues.filter(({ entry }) => entry.type === 'date'),
    ...ownValues.filter(({ entry }) => entry.type === 'string'),
  ];
}

function readLabel({ cells }: TableRecord, fields: readonly FieldDraft[]): string {
  const texts = fields.map(({ column }) => (column === null ? '' : cells[column.position]?.trim()));
  return texts.join(' ').trim();
}

/** Resolves to the first rows that repeat a label, and the rows whose labels they repeat. */
async function findNamesakes(
  survey: TableSurvey,
  label: readonly FieldDraft[],
): Promise<readonly TableRecord[]> {
  const index = new KeyIndex([verbatimField]);
  const lines = new Set<number>();
  for await (const records of survey.records()) {
    for (const record of records) {
      const text = readLabel(record, label);
      if (text === '' || survey.overlongLines.has(record.line)) continue;
      const firstLine = index.add([text], record.line);
      if (firstLine !== record.line) lines.add(firstLine).add(record.line);
    }
    if (lines.size >= maxNamesakes) break;
  }
  if (lines.size === 0) return [];

  const namesakes: TableRecord[] = [];
  for await (const records of survey.records()) {
    namesakes.push(...records.filter(({ line }) => lines.has(line)));
    if (namesakes.length >= lines.size) break;
  }
  return namesakes;
}

import { KeyIndex } from '../../../import-export/import/key-index.js';
import type { TableRecord } from '../../../import-export/read/table.js';
import { chooseLabelFields } from '../../../records/model/label.js';
import type { Space } from '../../../records/model/space.js';
import type { FieldDraft, SpaceDraft } from './draft.js';
import { namingField } from './label.js';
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
/** A label appears wherever its row is referred to, so it must not spread such values. */
const privateField =
  /birth|born|passw|secret|token|hash|salary|phone|mail|address|(^|_)(dob|ssn|iban|pin|card)(_|$)/;

/** If rows have equal labels, adds a field to the label that tells them apart. `space` is the parsed draft. */
export async function distinguishNamesakes(draft: SpaceDraft, space: Space): Promise<void> {
  const names = chooseLabelFields(space, () => true).map(({ name }) => name);
  const label = names.flatMap((name) => draft.fields.filter(({ entry }) => entry.name === name));
  // In a table such as a log, the label is just the first string, and no other space shows it.
  const isUsedAsName = space.referrers.length > 0 || names.some((name) => namingField.test(name));
  const hasKey = draft.key.every((field) => label.includes(field));
  if (label.length === 0 || hasKey || !isUsedAsName) return;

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

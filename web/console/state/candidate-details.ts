import type { SpaceDescription } from '../../spaces.js';
import { getCellValue, type ApiRow } from '../graphql/records.js';
import { formatValue } from './values.js';

const maxDetailValues = 3;
/** Matches a word that is too long for a person to read, such as an encoded picture or a hash. */
const encodedData = /\S{60}/;

/** Returns a few values that tell suggestions with equal labels apart. Values with a typed word come first, to show why the row was found. */
export function describeCandidateRow(space: SpaceDescription, row: ApiRow, text: string): string {
  const values = space.fields
    .filter(({ name }) => name !== 'id' && !space.labelFields.includes(name))
    .filter((field) => !['boolean', 'json'].includes(field.input) && getCellValue(row, field) !== null)
    .filter((field) => !encodedData.test(String(getCellValue(row, field))))
    .map((field) => formatValue(row, field));

  const typedWords = text.toLowerCase().match(/\S+/g) ?? [];
  const matchingValues = values.filter((value) =>
    typedWords.some((word) => value.toLowerCase().includes(word)),
  );

  const distinctValues = new Set([...matchingValues, ...values]);
  return [...distinctValues].slice(0, maxDetailValues).join(', ');
}

import type { Report } from './declared-field.js';
import type { SpaceField } from './space.js';
import type { StoredValue } from './stored-value.js';
import { keyOfValue } from './values.js';

/* Checks the first rows of a space for duplicates. The nodes do the same in records/first_rows.lua. */

/** `rows` has null in place of each invalid row. */
export interface FirstRows {
  readonly name: string;
  readonly fields: readonly SpaceField[];
  readonly rows: readonly (readonly StoredValue[] | null)[];
}

/** Reports equal ids and unique values, which would keep the nodes from storing any of the rows. */
export function checkFirstRows({ name, fields, rows }: FirstRows, report: Report): void {
  const seen = fields.map(() => new Map<string, number>());
  let generated = 0;
  for (const [index, row] of rows.entries()) {
    if (row === null) continue;
    for (const field of fields.filter(({ isUnique }) => isUnique)) {
      let value = row[field.index] ?? null;
      const isId = field.index === 0;
      if (isId && value === null) value = generated += 1;
      if (value === null) continue;
      const key = keyOfValue(value, field);
      const first = seen[field.index]?.get(key);
      const what = isId ? `the id ${key}` : 'this value';
      report(
        `spaces.${name}.rows[${index}][${field.index}]`,
        first !== undefined && `rows[${first}] has ${what} already`,
      );
      if (first === undefined) seen[field.index]?.set(key, index);
    }
  }
}

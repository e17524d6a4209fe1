import { uniqueKeysOf, type Space } from '../model/space.js';
import { keyMakerOf } from '../model/values.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Report } from './declared-entries.js';

/* Checks the first rows of a space for duplicates. The nodes do the same in declaration/first_rows.lua. */

/** Has null in place of each invalid row. */
export type FirstRows = readonly (readonly StoredValue[] | null)[];

/** Reports equal ids and unique values, which would keep the nodes from storing any of the rows. */
export function checkFirstRows(space: Space, rows: FirstRows, report: Report): void {
  const keys = uniqueKeysOf(space).map((fields) => ({
    fields,
    keyOf: keyMakerOf(fields),
    seen: new Map<string, number>(),
  }));
  let generated = 0;
  for (const [index, given] of rows.entries()) {
    if (given === null) continue;
    const row = given[space.key[0].index] === null ? given.with(space.key[0].index, (generated += 1)) : given;
    for (const { fields, keyOf, seen } of keys) {
      const key = keyOf(row);
      if (key === null) continue;
      const first = seen.get(key);
      const value =
        fields[0].isKey && space.key.length === 1 ? `the id ${row[fields[0].index]}` : 'this value';
      report(
        `spaces.${space.name}.rows[${index}][${fields[0].index}]`,
        first !== undefined && `rows[${first}] has ${fields.length > 1 ? 'these values' : value} already`,
      );
      if (first === undefined) seen.set(key, index);
    }
  }
}

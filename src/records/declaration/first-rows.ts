import { createConditionalKeyBuilder, listKeysWithoutRange } from '../model/conditional-keys.js';
import { createRangeIndexes } from '../model/range-index.js';
import { listSpaceUniqueKeys, type NonEmptyFields, type Space } from '../model/space.js';
import { findTreeViolations, treeViolation } from '../model/tree.js';
import { createRowKeyBuilder } from '../model/values.js';
import type { StoredValue } from '../values/stored-value.js';
import type { ReportProblem } from './declared-entries.js';

/*
 * The first rows of a space are its seed data: `rows` in config.yaml. This file checks them for duplicates, overlaps and cycles.
 */

type RowValues = readonly StoredValue[];

/** The seed rows of a space, with null in place of each invalid row. */
export type FirstRows = readonly (RowValues | null)[];

export function checkFirstRows(space: Space, rows: FirstRows, report: ReportProblem): void {
  const rowsWithIds = fillGeneratedIds(space, rows);
  checkDuplicates(space, rowsWithIds, report);
  checkOverlaps(space, rowsWithIds, report);
  checkTree(space, rowsWithIds, report);
}

function checkOverlaps(space: Space, rows: FirstRows, report: ReportProblem): void {
  for (const index of createRangeIndexes<number>(space)) {
    for (const [rowIndex, row] of rows.entries()) {
      const earlierIndex = row === null ? null : index.add(row, rowIndex);
      const path = `spaces.${space.name}.rows[${rowIndex}][${index.range.start.index}]`;
      if (earlierIndex !== null) report(path, `starts a range that overlaps that of rows[${earlierIndex}]`);
    }
  }
}

function checkTree(space: Space, rows: FirstRows, report: ReportProblem): void {
  const reference = space.fields.find(({ isTree, references }) => isTree && references === space.name);
  if (reference === undefined) return;

  const encodeId = createRowKeyBuilder(space.key);
  const encodeParentId = createRowKeyBuilder([reference]);
  const rowIndexById = new Map(rows.map((row, rowIndex) => [row && encodeId(row), rowIndex]));
  rowIndexById.delete(null);
  const parents = rows.map((row) => rowIndexById.get(row && encodeParentId(row)));
  for (const rowIndex of findTreeViolations(parents))
    report(`spaces.${space.name}.rows[${rowIndex}][${reference.index}]`, treeViolation);
}

/** Reports duplicate ids and unique values, which would keep the nodes from storing any of the rows. */
function checkDuplicates(space: Space, rows: FirstRows, report: ReportProblem): void {
  const uniqueKeys = [
    ...listSpaceUniqueKeys(space).map((fields) => [fields, createRowKeyBuilder(fields)] as const),
    ...listKeysWithoutRange(space).map((key) => [key.fields, createConditionalKeyBuilder(key)] as const),
  ].map(([fields, encodeKey]) => ({
    fields,
    encodeKey,
    rowIndexByKey: new Map<string, number>(),
  }));

  for (const [rowIndex, row] of rows.entries()) {
    if (row === null) continue;
    for (const { fields, encodeKey, rowIndexByKey } of uniqueKeys) {
      const key = encodeKey(row);
      // A key that contains null never conflicts.
      if (key === null) continue;

      const earlierIndex = rowIndexByKey.get(key);
      if (earlierIndex === undefined) {
        rowIndexByKey.set(key, rowIndex);
      } else {
        const path = `spaces.${space.name}.rows[${rowIndex}][${fields[0].index}]`;
        report(path, `rows[${earlierIndex}] has ${describeDuplicate(space, fields, row)} already`);
      }
    }
  }
}

/** Gives the ids 1, 2, 3… to the rows without an id, so that the check also finds a generated id that collides with an explicit id. */
function fillGeneratedIds(space: Space, rows: FirstRows): FirstRows {
  const idIndex = space.key[0].index;
  let lastId = 0;
  return rows.map((row) => {
    if (row === null || row[idIndex] !== null) return row;
    lastId += 1;
    return row.with(idIndex, lastId);
  });
}

function describeDuplicate(space: Space, keyFields: NonEmptyFields, row: RowValues): string {
  if (keyFields.length > 1) return 'these values';
  const [field] = keyFields;
  const isPrimaryKey = field.isKey && space.key.length === 1;
  return isPrimaryKey ? `the id ${row[field.index]}` : 'this value';
}

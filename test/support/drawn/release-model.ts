import { evaluateCheck, toComparable } from './conditions.js';
import {
  formatId,
  getField,
  getRows,
  listUniqueKeys,
  type ConditionalKey,
  type Field,
  type Row,
  type Space,
} from './declaration.js';
import type { NextRelease } from './draw-next-release.js';

/* The model of what a plan says about the stored rows, from docs/releases.md. Imports nothing of the product. */

/** Rows that prevent a release. */
export interface Violation {
  readonly kind: 'unique key' | 'key with a condition' | 'reference';
  readonly space: Space;
  /** How the message begins. */
  readonly subject: string;
  readonly ids: readonly string[];
}

export interface ReplacedNulls {
  readonly space: Space;
  readonly field: Field;
  readonly ids: readonly string[];
}

export const hasCondition = ({ where }: ConditionalKey): boolean => JSON.stringify(where) !== '{}';

/** The rows that a key compares: they match its condition, and have no null in its fields. */
export function listKeyedRows(space: Space, key: ConditionalKey, rows: readonly Row[]): readonly Row[] {
  const isComplete = (row: Row) => key.fields.every((name) => row[name] !== null);
  return rows.filter((row) => isComplete(row) && evaluateCheck(key.where, space, row) === true);
}

function findDuplicates(space: Space, key: ConditionalKey, rows: readonly Row[]): Violation {
  const encode = (row: Row) =>
    JSON.stringify(key.fields.map((name) => toComparable(getField(space, name), row[name])));
  const keyed = listKeyedRows(space, key, rows);
  const repeated = keyed.filter((row) =>
    keyed.some((other) => other !== row && encode(other) === encode(row)),
  );
  return {
    kind: hasCondition(key) ? 'key with a condition' : 'unique key',
    space,
    subject: `${key.fields.join(' with ')} is unique`,
    ids: repeated.map((row) => formatId(space, row)),
  };
}

export function findViolations({ declaration, data }: NextRelease): readonly Violation[] {
  const violations: Violation[] = [];
  for (const space of declaration.spaces) {
    const rows = getRows(data, space);
    for (const key of listUniqueKeys(space)) violations.push(findDuplicates(space, key, rows));
    for (const { name, references } of space.fields) {
      if (references === undefined) continue;
      const targetIds = new Set(getRows(data, { name: references }).map(({ id }) => id));
      const dangling = rows.filter((row) => row[name] !== null && !targetIds.has(row[name]));
      violations.push({
        kind: 'reference',
        space,
        subject: `${name} of`,
        ids: dangling.map((row) => formatId(space, row)),
      });
    }
  }
  return violations.filter(({ ids }) => ids.length > 0);
}

/** Compares the rows before and after a release, which has kept their order. */
export function findReplacedNulls(before: NextRelease, after: NextRelease): readonly ReplacedNulls[] {
  const found: ReplacedNulls[] = [];
  for (const space of after.declaration.spaces) {
    const formerRows = getRows(before.data, space);
    for (const field of space.fields) {
      const wasNull = (index: number) => {
        const former = formerRows[index] ?? {};
        return former[field.name in former ? field.name : (field.renamed_from ?? '')] === null;
      };
      const rows = getRows(after.data, space).filter(
        (row, index) => wasNull(index) && row[field.name] !== null,
      );
      if (rows.length > 0) found.push({ space, field, ids: rows.map((row) => formatId(space, row)) });
    }
  }
  return found;
}

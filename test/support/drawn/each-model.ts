import { isDeepStrictEqual } from 'node:util';
import { listKeyFields, pickValues } from './api-values.js';
import { compareValues } from './conditions.js';
import { getRows, type Data, type Row, type Space, type Value } from './declaration.js';
import { Sight } from './sight.js';
import { predictWrites, type Write } from './write-model.js';

/* The model of a task with `each`, from docs/tasks.md and docs/bulk-actions.md. Imports nothing of the product. */

/** What the function of a task does for each row. */
export interface Action {
  readonly space: Space;
  readonly filter: Value;
  /** Gets the key of each row. */
  readonly ownWrite: Write;
  /** The same for each row. */
  readonly otherWrites: readonly Write[];
  /** The function also counts the rows of this space. */
  readonly counted: Space | null;
}

/** What the function gets and causes for a selected row. */
export interface Visit {
  readonly row: Row;
  readonly count: number | null;
  readonly result: 'done' | 'forbidden' | 'failed' | 'forbidden or failed';
}

export interface EachPrediction {
  readonly visits: readonly Visit[];
  readonly data: Data;
}

/** The check for a dependence on the earlier rows takes quadratic time. */
const maxDependentRows = 30;

/**
 * Returns the visits and the rows after them. Returns null if these depend on how the task divides its rows into pages and batches,
 * which a client cannot know: that is, if the visit of a row differs with the writes for earlier rows.
 */
export function predictEach(first: Sight, action: Action): EachPrediction | null {
  const { space } = action;
  const rows = getRows(first.data, space).toSorted((a, b) => compareKeys(space, a, b));
  const sights = [first];
  const visits: Visit[] = [];
  let latest = first;
  for (const row of rows) {
    const { visit, data } = predictVisit(latest, action, row);
    const hasChanged = (name: string) => !isDeepStrictEqual(first.data[name], latest.data[name]);
    const earlierVisits = [predictVisit(first, action, row).visit];
    if (action.otherWrites.length > 0) earlierVisits.push(predictVisit(latest, action, row, 'batch').visit);
    if ([...first.reached, ...latest.reached].some(hasChanged)) {
      if (rows.length > maxDependentRows) return null;
      earlierVisits.push(...sights.map((sight) => predictVisit(sight, action, row).visit));
    }
    if (earlierVisits.some((earlier) => !isDeepStrictEqual(earlier, visit))) return null;

    if (visit !== null) visits.push(visit);
    if (data === latest.data) continue;
    latest = new Sight(first.declaration, data, first.actor);
    sights.push(latest);
  }
  return { visits, data: latest.data };
}

function compareKeys(space: Space, a: Row, b: Row): number {
  const differences = listKeyFields(space).map((field) => compareValues(field, a[field.name], b[field.name]));
  return differences.find((difference) => difference !== 0) ?? 0;
}

function predictVisit(
  sight: Sight,
  action: Action,
  original: Row,
  mode: 'sequence' | 'batch' = 'sequence',
): { visit: Visit | null; data: Data } {
  const { space, filter, ownWrite, otherWrites, counted } = action;
  const key = pickValues(listKeyFields(space), original);
  const stored = getRows(sight.data, space).find((row) => space.key.every((name) => row[name] === key[name]));
  const row = stored === undefined ? null : sight.show(space, stored);
  if (row === null || !sight.matches(space, filter, row)) return { visit: null, data: sight.data };

  if (counted !== null) sight.reached.add(counted.name);
  const count = counted && sight.list(counted).length;
  const { codes, data } = predictWrites(sight, [{ ...ownWrite, key }, ...otherWrites], mode);
  return { visit: { row: { ...row }, count, result: toResult(codes) }, data };
}

function toResult(codes: readonly string[]): Visit['result'] {
  if (codes.length === 0) return 'done';
  const ofRules = codes.filter((code) => code.endsWith('FORBIDDEN'));
  if (ofRules.length === 0) return 'failed';
  return ofRules.length === codes.length ? 'forbidden' : 'forbidden or failed';
}

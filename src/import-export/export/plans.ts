import { replaceBigInt } from '../../base/json.js';
import type { ConnectionRequest } from '../../records/api/page.js';
import type { SpaceField } from '../../records/model/space.js';
import { getFieldType } from '../../records/values/field-types.js';
import type { FileJob } from '../file-job.js';
import { parseColumns, parseExportQuery, type ExportColumn } from './request.js';

/** What an export reads under one declaration. */
export interface ExportPlan {
  readonly job: FileJob;
  readonly request: ConnectionRequest;
  readonly columns: readonly ExportColumn[];
}

/** @throws BadInputError for an invalid parameter, GraphQLHttpError for a missing permission */
export const createExportPlan = (job: FileJob): ExportPlan => ({
  job,
  request: parseExportQuery(job),
  columns: parseColumns(job),
});

/**
 * Returns the plan that continues the same file after a release, with the new rules and permissions. Null if there was no release, or if
 * the rest would not fit the beginning of the file.
 */
export function findNextPlan(previous: ExportPlan): ExportPlan | null {
  const next = tryToPlanSuccessor(previous.job);
  if (next === null || describeOrder(next) !== describeOrder(previous)) return null;

  // A new field gets no column, because the header has been sent.
  const nextColumns = new Map(next.columns.map((column) => [describeColumn(column), column]));
  const columns = previous.columns.flatMap((column) => nextColumns.get(describeColumn(column)) ?? []);
  return columns.length === previous.columns.length ? { ...next, columns } : null;
}

function tryToPlanSuccessor(job: FileJob): ExportPlan | null {
  try {
    const successor = job.createSuccessor();
    return successor && createExportPlan(successor);
  } catch {
    // The export reports that the declaration has changed. The client's next request gets the reason.
    return null;
  }
}

const describeColumn = ({ title, field }: ExportColumn): string =>
  `${title} ${getFieldType(field).scalar.name}`;

const describeSortField = (field: SpaceField) => [field.name, field.type, field.collation];

/** Is equal if a sort key means the same position. An index on the sorted field does not change that. */
function describeOrder({ job, request }: ExportPlan): string {
  const { parts } = request.scope.order;
  // A release can change the formula of a derived field, and the rule of a masked one.
  const definitions = job.context.store.defineDerived(job.space, parts);
  return JSON.stringify([parts.map(describeSortField), definitions], replaceBigInt);
}

import { useEffect, useState } from 'preact/hooks';
import type { ImportPreview, PreviewRow } from '../../../../src/import-export/import/report.js';
import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import { findKnownSpace } from '../../api/known-spaces.js';
import { queryGateway } from '../../api/query.js';
import { buildRowsQuery } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { buildRowIdFilter } from '../../state/search.js';
import { formatIdAndLabel } from '../../state/values.js';

/** Texts such as `12 · Research`, by the id of their row. */
type Labels = ReadonlyMap<string, string>;

/** Returns the preview with the labels of the rows that it refers to. An id stands alone while its row is loading, or if it is not found. */
export function useLabeledPreview(space: SpaceDescription, preview: ImportPreview): ImportPreview {
  const [loaded, setLoaded] = useState<{ source: ImportPreview; labeled: ImportPreview } | null>(null);
  useEffect(() => {
    const controller = new AbortController();
    addLabels(space, preview, controller.signal).then(
      (labeled) => setLoaded({ source: preview, labeled }),
      (error: unknown) => {
        if (!controller.signal.aborted) throw error;
      },
    );
    return () => controller.abort();
  }, [space, preview]);
  return loaded?.source === preview ? loaded.labeled : preview;
}

async function addLabels(
  space: SpaceDescription,
  preview: ImportPreview,
  signal: AbortSignal,
): Promise<ImportPreview> {
  const labelsByField = new Map<string, Labels>();
  for (const [index, column] of preview.columns.entries()) {
    const field = space.fields.find(({ name }) => name === column.field);
    if (field === undefined) continue;
    const newIds = preview.rows.map(({ values }) => values[index]);
    const oldIds = preview.rows.map(
      ({ changes }) => changes?.find((change) => change.field === field.name)?.from,
    );
    const ids = new Set([...newIds, ...oldIds].filter((id) => id != null));
    labelsByField.set(field.name, await fetchLabels(field, [...ids], signal));
  }

  const label = (fieldName = '', id: string) => labelsByField.get(fieldName)?.get(id) ?? id;
  const labelRow = ({ line, values, changes }: PreviewRow): PreviewRow => ({
    line,
    values: values.map((value, index) => value && label(preview.columns[index]?.field, value)),
    ...(changes && {
      changes: changes.map(({ field, from }) => ({
        field,
        ...(from !== undefined && { from: from && label(field, from) }),
      })),
    }),
  });
  return { ...preview, rows: preview.rows.map(labelRow) };
}

/** Resolves to no labels if the field is no reference, or if the gateway refuses the query. */
async function fetchLabels(
  { relation }: FieldDescription,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<Labels> {
  const target = findKnownSpace(relation?.many);
  if (target === undefined) return new Map();
  const filters = ids.map((id) => buildRowIdFilter(target, id)).filter((filter) => filter !== null);
  if (filters.length === 0) return new Map();

  try {
    const filter = { [target.filterKeys.or]: filters };
    const { page } = await queryGateway(buildRowsQuery(target, filters.length), { filter }, signal);
    return new Map(page.nodes.map((row) => [row.id, formatIdAndLabel(target, row)]));
  } catch (error) {
    if (error instanceof ApiError) return new Map();
    throw error;
  }
}

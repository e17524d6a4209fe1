import type { FileJob } from '../../file-job.js';
import type { OpenOptions } from '../../read/open-file.js';
import type { ByteSource, FileRow, LabelTarget, RowFile } from '../../read/row-file.js';
import { LabelColumn } from './label-column.js';
import { listLabelTargets } from './label-targets.js';
import { askAboutLabelsAsIds } from './labels-as-ids.js';
import type { LabelFallback } from './stored-labels.js';
import type { UnresolvedLines } from './unresolved-lines.js';

interface LabeledFileOptions extends OpenOptions {
  readonly unresolvedLines: UnresolvedLines;
  readonly labelFallback?: LabelFallback | undefined;
}

/**
 * Like `openFile`, but the file can give references by labels, such as `category.name`. Its rows have the ids of the referenced rows,
 * or a problem. Reading the rows can also reject like `Store.read`.
 */
export async function openFileWithLabels(
  job: FileJob,
  source: ByteSource,
  { labelFallback: fallback, unresolvedLines, ...options }: LabeledFileOptions,
): Promise<RowFile> {
  // The readers are loaded on first use, so that their transliteration tables do not slow the start of a gateway.
  const { openFile } = await import('../../read/open-file.js');
  const labels = listLabelTargets(job);
  const file = await openFile(job.space, source, { ...options, labels });
  if (labels.length === 0) return file;

  const context = { job, file, fallback, unresolvedLines };
  const columns = new Map<LabelTarget, LabelColumn>();

  async function* readRows(): AsyncGenerator<readonly FileRow[]> {
    let mustAskAboutIds = !options.skipsInvalid;
    for await (const chunk of file.rows()) {
      let rows = mustAskAboutIds ? await askAboutLabelsAsIds(chunk, labels, context) : chunk;
      mustAskAboutIds = false;

      for (const target of file.labelTargets) {
        const column = columns.getOrInsertComputed(target, () => new LabelColumn(target, context));
        rows = await column.resolve(rows);
      }
      yield rows;
    }
  }
  return { ...file, rows: readRows };
}

import { listInputFields, type Space } from '../../records/model/space.js';
import { listUpsertKeys } from '../../records/query/upserts.js';
import { findTimeZoneOffsets } from '../../records/values/zone-offsets.js';
import { parseColumnMapping } from './column-mapping.js';
import { ColumnRegistry, type FileReadContext } from './columns.js';
import { openContent, type ContentOptions } from './content.js';
import type { Ambiguities } from './convention.js';
import { matchColumns, bindColumn, type ColumnMatch } from './csv-columns.js';
import { findHeader, listTitleWarnings, type HeaderChoice } from './csv-header.js';
import { createGridPass } from './csv.js';
import { prefersDecimalPoint, type Grid } from './grid.js';
import { HeaderMatcher } from './headers.js';
import { matchKeys } from './json-keys.js';
import { JsonRowReader } from './json-lines.js';
import type { JsonRecords } from './json-records.js';
import { attachLayout, concernsLayout, describeGridLayout, describeJsonLayout } from './layout.js';
import { assertGridWithinLimit, assertJsonWithinLimit, type RowLimit } from './row-limit.js';
import {
  createUnreadableError,
  quoteExcerpt,
  readChoices,
  UnreadableFileError,
  type ByteSource,
  type FileLayout,
  type FilePass,
  type FileRow,
  type LabelTarget,
  type RowFile,
} from './row-file.js';

export interface OpenOptions extends ContentOptions {
  /** True to also read the fields with `on_update`, which no client can set. */
  readonly readsFieldsSetOnUpdate?: boolean;
  /** True if the import skips invalid rows. */
  readonly skipsInvalid?: boolean;
  /** True to ask about a number such as `1.23457E+11`, unless the file is JSON. */
  readonly asksAboutRounding?: boolean;
  /** The labels by which the file can give references. The caller must resolve the labels of the rows. */
  readonly labels?: readonly LabelTarget[];
  /** A file that evidently has more rows is refused before any row is converted. */
  readonly maxRows?: number;
}

/** A file whose columns are matched with fields. */
interface MatchedFile {
  readonly headerLine: number | null;
  describeLayout(): Promise<FileLayout> | FileLayout;
  /** Rejects with UnreadableFileError if the columns do not fit the space. */
  preparePass(): Promise<FilePass>;
}

/** Detects the format, encoding, delimiter and header of a file, so that it can be read as rows of a space. Rejects with UnreadableFileError. */
export async function openFile(space: Space, source: ByteSource, options: OpenOptions): Promise<RowFile> {
  const content = await openContent(source, options);
  const automaticFields = space.fields.filter(
    ({ isSetOnUpdate }) => isSetOnUpdate && options.readsFieldsSetOnUpdate,
  );
  const headers = new HeaderMatcher(space, [...listInputFields(space), ...automaticFields], options.labels);

  const zone = options.timezone === undefined ? null : findTimeZoneOffsets(options.timezone);
  const ambiguities: Ambiguities = { cellCount: 0, unsettledColumns: new Set() };
  const { warnings } = content;
  const asksAboutRounding = options.asksAboutRounding && content.kind === 'grid';
  const columns = new ColumnRegistry(space, { ...options, zone, ambiguities, asksAboutRounding }, warnings);
  const mapping = parseColumnMapping(options.columns);
  const context = { headers, columns, options, warnings, mapping, keys: listUpsertKeys(space) };
  const limit = { source, maxRows: options.maxRows ?? Infinity };
  const file =
    content.kind === 'json'
      ? await matchJson(content.json, context, limit)
      : matchGrid(content.grid, context, limit);
  const startPass = await file.preparePass().catch(async (error: unknown) => {
    if (!(error instanceof UnreadableFileError) || !error.problems.some(concernsLayout)) throw error;
    throw new UnreadableFileError(attachLayout(error.problems, await file.describeLayout()));
  });

  const readRows = createReaderWithLookahead(startPass, ambiguities);
  return {
    columns: columns.headersByField,
    labelTargets: columns.labelTargets,
    headerLine: file.headerLine,
    warnings,
    describeLayout: () => file.describeLayout(),
    rows: () => attachLayoutToRows(readRows(), file),
  };
}

async function matchJson(json: JsonRecords, context: FileReadContext, limit: RowLimit): Promise<MatchedFile> {
  // Matching the keys can parse the whole file.
  await assertJsonWithinLimit(json, limit);
  const keys = await matchKeys(json, context);
  const reader = new JsonRowReader(json, context, keys);
  return {
    headerLine: null,
    describeLayout: () => describeJsonLayout(json, (key) => reader.matchKey(key).target, context),
    async preparePass() {
      if (keys.problems.length > 0) throw new UnreadableFileError(keys.problems);
      return async function* startPass() {
        for await (const records of json.read()) yield () => records.map((record) => reader.readRow(record));
      };
    },
  };
}

function matchGrid(grid: Grid, context: FileReadContext, limit: RowLimit): MatchedFile {
  const { starts } = grid;
  const choice = findHeader(starts, context);
  const { header } = choice;
  const match = matchColumns(header, context);
  const describeLayout = () => describeGridLayout(header, { starts, match, context });

  async function preparePass(): Promise<FilePass> {
    assertColumnsAreNamed(choice, match, context);
    // Mistakes in the columns are reported before the whole file is searched for the signs of a dump.
    if (match.problems.length > 0) throw new UnreadableFileError(match.problems);

    const body = await grid.openBody(header);
    await assertGridWithinLimit(body, limit);
    context.columns.prefersDecimalPoint = prefersDecimalPoint(body);
    const boundColumns = match.columns.map((column) => bindColumn(column, context));
    for (const warning of listTitleWarnings(header)) context.warnings.add(warning);
    if (choice.warning !== undefined && !body.isExport) context.warnings.add(choice.warning);
    return createGridPass(body, boundColumns, context);
  }

  return { headerLine: header.line, describeLayout, preparePass };
}

/** @throws UnreadableFileError that asks the user if the file has neither a header nor a mapping, or if its first line can be either */
function assertColumnsAreNamed(
  { header, isUnclear }: HeaderChoice,
  { columns }: ColumnMatch,
  { headers, mapping }: FileReadContext,
): void {
  const isMapped = mapping.columns.length > 0;
  if (header.isMissing && !isMapped && columns.every(({ target }) => typeof target !== 'object')) {
    const advice = `name the field of each column in --columns, with - to skip one. The fields are ${headers.listTargetNames().join(', ')}`;
    throw createUnreadableError(header.line, `The file has no header: ${advice}`, headers.askForColumns());
  }

  if (isUnclear && isMapped && !mapping.usesHeaders) {
    const firstLine = quoteExcerpt(header.cells.join(header.delimiter));
    const message = `${firstLine} can be a header or a row: use --header yes to skip it, or --header no to import it`;
    throw createUnreadableError(header.line, message, { option: 'header', choices: readChoices.header });
  }
}

/** Adds the layout of the file to the first problem that another mapping of the columns can settle. */
async function* attachLayoutToRows(
  chunks: AsyncIterable<readonly FileRow[]>,
  file: MatchedFile,
): AsyncGenerator<readonly FileRow[]> {
  let isAttached = false;
  for await (const rows of chunks) {
    const index = isAttached ? -1 : rows.findIndex(({ problems }) => problems.some(concernsLayout));
    const row = rows[index];
    if (row === undefined) {
      yield rows;
    } else {
      isAttached = true;
      yield rows.with(index, { ...row, problems: attachLayout(row.problems, await file.describeLayout()) });
    }
  }
}

/**
 * A cell such as `03/04/2025` is ambiguous until another cell of its column, such as `24/03/2025`, settles the format. So when a
 * chunk has an ambiguous cell, the returned reader looks ahead in the file, and then parses that chunk again.
 */
function createReaderWithLookahead(startPass: FilePass, ambiguities: Ambiguities): RowFile['rows'] {
  let hasSeenWholeFile = false;

  async function readAheadUntilSettled(): Promise<void> {
    for await (const parseChunk of startPass()) {
      if (ambiguities.unsettledColumns.size === 0) return;
      // Parsing updates `ambiguities`. The rows are not needed.
      parseChunk();
    }
    hasSeenWholeFile = true;
  }

  return async function* readRows(): AsyncGenerator<readonly FileRow[]> {
    for await (const parseChunk of startPass()) {
      const ambiguousCellsBefore = ambiguities.cellCount;
      let rows = parseChunk();

      const hasAmbiguousCell = ambiguities.cellCount > ambiguousCellsBefore;
      if (hasAmbiguousCell && !hasSeenWholeFile) {
        await readAheadUntilSettled();
        rows = parseChunk();
      }
      if (rows.length > 0) yield rows;
    }
  };
}

import type { SpaceDraft } from '../admin/adopt/files/draft.js';
import { describeCell, findFieldCandidate, hasLocalTimes } from '../admin/adopt/files/field-types.js';
import { proposeFromFiles, type FilesProposal } from '../admin/adopt/files/proposal.js';
import { renderSpaces } from '../admin/adopt/files/spaces-text.js';
import { BadInputError, OperatorError } from '../base/errors.js';
import { formatQuantity } from '../base/quantities.js';
import { quoteForShell } from '../base/shell-words.js';
import { alignColumns } from '../base/terminal.js';
import { openFolder } from '../import-export/folder/folder.js';
import { readOptionNames } from '../import-export/read/options.js';
import { camelCase } from '../records/model/names.js';
import { pluralize } from '../records/model/plurals.js';
import type { CommandArguments, GivenOption } from './command-arguments.js';
import { renderProblem, toPrintableLine } from './import-export/import-text.js';
import {
  addOptions,
  assertPrefixesExist,
  formatOption,
  parseTableOptions,
  selectTableArguments,
} from './import-export/table-options.js';
import { buildProjectConfigText } from './project-config-text.js';

/* What `adopt --files` and `init --from` have in common: a config.yaml for the files of a folder, and a report for the user. */

export interface FilesAdoption {
  /** Null if no file could be read. */
  readonly configText: string | null;
  /** The spaces, and the warnings about the files. */
  readonly report: string;
  /** The command that imports the files as the proposal has read them, with a line of explanation for each guessed option. */
  readonly importAdvice: string;
}

/** Rejects with OperatorError. */
export async function adoptFiles(
  folder: string,
  args: CommandArguments,
  signal: AbortSignal,
): Promise<FilesAdoption> {
  const notices: string[] = [];
  const proposal = await proposeForFolder(folder, args, { signal, notices });
  const hasSpaces = proposal.spaces.length > 0;
  return {
    configText: hasSpaces
      ? await buildProjectConfigText({ spaceLines: renderSpaces(proposal.spaces) })
      : null,
    report: renderReport(proposal, notices),
    importAdvice: renderImportAdvice(proposal, folder, args),
  };
}

export const createNoTableError = (folder: string): OperatorError =>
  new OperatorError(`No file of ${folder} can be read`, []);

async function proposeForFolder(
  folder: string,
  args: CommandArguments,
  { signal, notices }: { signal: AbortSignal; notices: string[] },
): Promise<FilesProposal> {
  await using resources = new AsyncDisposableStack();
  try {
    const tables = await openFolder(folder, resources, (notice) => notices.push(notice));
    assertPrefixesExist(args, tables);
    return await proposeFromFiles({
      tables,
      signal,
      getOptions(table, nullMarkers) {
        const tableArguments = selectTableArguments(args, table, tables);
        return parseTableOptions(addOptions(tableArguments, nullMarkers.map(toNullOption)), table);
      },
    });
  } catch (cause) {
    if (cause instanceof BadInputError) throw new OperatorError(cause.message, [], { cause });
    throw signal.aborted ? new OperatorError('Interrupted', [], { cause }) : cause;
  }
}

const toNullOption = (marker: string): GivenOption => ({ name: '--null', value: marker });

function renderReport({ spaces, leftOut }: FilesProposal, notices: readonly string[]): string {
  const table = alignColumns([['Space', 'Rows', 'Key', 'Refers to'], ...spaces.map(describeSpace)]);
  const warnings = spaces.flatMap((space) =>
    [...listWarnings(space), ...listPaddingWarnings(space)].map(
      (warning) => `${space.survey.file.location}: warning: ${warning}`,
    ),
  );
  const problems = leftOut.flatMap(({ table: { location }, problems: tableProblems }) => [
    ...tableProblems.map((problem) => renderProblem(location, problem)),
    `${location}: warning: The file gets no space`,
  ]);

  const lines = [
    ...(spaces.length > 0 ? table : []),
    ...spaces.flatMap(describeGuessedNames),
    ...notices,
    ...warnings,
    ...problems,
  ];
  return lines.map(toPrintableLine).join('\n');
}

function describeSpace({ name, survey, key, fields }: SpaceDraft): readonly string[] {
  const keyNames = key.map(({ entry, column }) => (column === null ? `${entry.name} (new)` : entry.name));
  const targets = new Set(fields.flatMap(({ entry }) => entry.references ?? []));
  return [name, survey.rowCount.toLocaleString('en-US'), keyNames.join(', '), [...targets].join(', ')];
}

/** A name without an English plural ending is taken for a singular, which is wrong for a plural in another language. */
function describeGuessedNames({ name, noun, graphqlNames }: SpaceDraft): readonly string[] {
  if (noun !== name || graphqlNames.plural !== undefined) return [];

  const guess = `In GraphQL, one row is ${camelCase(name)} and the list is ${camelCase(pluralize(name))}`;
  return [`${name}: ${guess}. For other names, give the space singular: and plural: in config.yaml`];
}

function listWarnings({ survey }: SpaceDraft): readonly string[] {
  const { columns, overlongLines } = survey;
  const warnings = [...survey.warnings];
  const isWorkbook = survey.file.fileName.toLowerCase().endsWith('.xlsx');
  if (columns.length === 1 && !isWorkbook)
    warnings.push(
      'The file has one column. To have more, it needs commas, semicolons, tabs or pipes between its cells',
    );

  const [firstOverlongLine] = overlongLines;
  if (firstOverlongLine !== undefined) {
    const fact = `The file has ${formatQuantity(overlongLines.size, 'row')} with more cells than the header, such as line ${firstOverlongLine}`;
    warnings.push(
      `${fact}. The import refuses such rows: put quotes around each value that contains the delimiter, and repeat the command`,
    );
  }
  return warnings;
}

/** Says what becomes of the spaces around values. A long `text` keeps them, as its users expect. */
function listPaddingWarnings({ fields, key }: SpaceDraft): readonly string[] {
  return fields.flatMap((field) => {
    const { name, type, multiline, trim, references } = field.entry;
    const cell = field.column?.profile.paddedCell;
    if (cell == null || type !== 'string' || (multiline && !trim)) return [];

    const holdsIds = key.includes(field) || references !== undefined;
    return holdsIds
      ? `The ids in ${name} keep their outer spaces: ${describeCell(cell)}. If they are not meant, remove them from the file`
      : `The values of ${name} are trimmed: ${describeCell(cell)}. To keep outer spaces, declare trim: false`;
  });
}

function renderImportAdvice({ spaces }: FilesProposal, folder: string, args: CommandArguments): string {
  const options = args.options.filter(({ name }) =>
    readOptionNames.some((optionName) => name === `--${optionName}`),
  );
  const notes: string[] = [];

  for (const { survey, nullMarkers } of spaces)
    options.push(...nullMarkers.map((marker) => toNullOption(`${survey.file.name}:${marker}`)));
  const allMarkers = [...new Set(spaces.flatMap(({ nullMarkers }) => nullMarkers))];
  const visibleMarkers = allMarkers.filter((marker) => marker !== '');
  if (visibleMarkers.length > 0)
    notes.push(`--null: a cell with ${visibleMarkers.join(' or ')} is taken for no value`);
  if (allMarkers.includes(''))
    notes.push(
      '--null with only a file: an empty cell is no value. Among strings, a word such as NULL is kept unless --null names it',
    );

  const fields = spaces.flatMap((space) => space.fields);
  if (fields.some(hasLocalTimes)) {
    options.push({ name: '--timezone', value: 'UTC' });
    notes.push(
      '--timezone: the files name no time zone. If their times are local, use a name such as Europe/Berlin',
    );
  }

  const questions = new Set(fields.flatMap((field) => findFieldCandidate(field)?.listOpenQuestions() ?? []));
  questions.delete('timezone');
  if (questions.size > 0)
    notes.push(
      `Some cells can be read in several ways, so the import will ask for ${Array.from(questions, (option) => `--${option}`).join(', ')}`,
    );

  for (const { survey, fields: spaceFields } of spaces) {
    const renamedId = spaceFields.find(({ column, entry }) => column?.name === 'id' && entry.name !== 'id');
    if (renamedId !== undefined)
      options.push({ name: '--columns', value: `${survey.file.name}:id=${renamedId.entry.name}` });
  }

  const command = ['npx employee-gateway import', quoteForShell(folder), ...options.map(formatOption)].join(
    ' ',
  );
  return [command, ...notes.map((note) => `  # ${note}`)].join('\n');
}

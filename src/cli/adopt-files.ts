import { join } from 'node:path';
import type { SpaceDraft } from '../admin/adopt/files/draft.js';
import { findFieldCandidate } from '../admin/adopt/files/field-types.js';
import { proposeFromFiles, type FilesProposal } from '../admin/adopt/files/proposal.js';
import { renderSpaces } from '../admin/adopt/files/spaces-text.js';
import { DisposeStack } from '../base/dispose-stack.js';
import { BadInputError, OperatorError } from '../base/errors.js';
import { alignColumns } from '../base/terminal.js';
import { openFolder } from '../import-export/folder/folder.js';
import { readOptionNames } from '../import-export/read/options.js';
import type { CommandArguments, GivenOption } from './command-arguments.js';
import { formatQuantity, renderProblem } from './import-export/import-text.js';
import {
  addOptions,
  formatOption,
  parseTableOptions,
  quoteForShell,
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
  const proposal = await proposeForFolder(folder, args, signal);
  const hasSpaces = proposal.spaces.length > 0;
  return {
    configText: hasSpaces ? await buildProjectConfigText(renderSpaces(proposal.spaces)) : null,
    report: renderReport(proposal, folder),
    importAdvice: renderImportAdvice(proposal, folder, args),
  };
}

export const createNoTableError = (folder: string): OperatorError =>
  new OperatorError(`No file of ${folder} can be read`, []);

async function proposeForFolder(
  folder: string,
  args: CommandArguments,
  signal: AbortSignal,
): Promise<FilesProposal> {
  const resources = new DisposeStack();
  try {
    const tables = await openFolder(folder, resources);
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
  } finally {
    await resources.releaseAll();
  }
}

const toNullOption = (marker: string): GivenOption => ({ name: '--null', value: marker });

function renderReport({ spaces, leftOut }: FilesProposal, folder: string): string {
  const table = alignColumns([['Space', 'Rows', 'Key', 'Refers to'], ...spaces.map(describeSpace)]);
  const warnings = spaces.flatMap((space) =>
    listWarnings(space).map((warning) => `${join(folder, space.survey.file.name)}: warning: ${warning}`),
  );
  const problems = leftOut.flatMap(({ table: { name }, problems: tableProblems }) => [
    ...tableProblems.map((problem) => renderProblem(join(folder, name), problem)),
    `${join(folder, name)}: warning: The file gets no space`,
  ]);

  const lines = [...(spaces.length > 0 ? table : []), ...warnings, ...problems];
  // The name of a file must not move the cursor of the terminal.
  return lines.map((line) => line.replaceAll(/\p{Cc}/gu, ' ')).join('\n');
}

function describeSpace({ name, survey, key, fields }: SpaceDraft): readonly string[] {
  const keyNames = key.map(({ entry, column }) => (column === null ? `${entry.name} (new)` : entry.name));
  const targets = new Set(fields.flatMap(({ entry }) => entry.references ?? []));
  return [name, survey.rowCount.toLocaleString('en-US'), keyNames.join(', '), [...targets].join(', ')];
}

function listWarnings({ survey }: SpaceDraft): readonly string[] {
  const { columns, overlongRows, totalsLine } = survey;
  const warnings = [...survey.warnings];
  if (columns.length === 1)
    warnings.push(
      'The file has one column. To have more, it needs commas, semicolons, tabs or pipes between its cells',
    );

  if (totalsLine !== null)
    warnings.push(
      `Line ${totalsLine} looks like a row of totals, which can have changed the types: remove it, and repeat the command`,
    );

  if (overlongRows.count > 0) {
    const fact = `The header has too few cells for ${formatQuantity(overlongRows.count, 'row')}, such as line ${overlongRows.firstLine}`;
    warnings.push(
      `${fact}. The import refuses such rows: put quotes around a value that contains the delimiter`,
    );
  }
  return warnings;
}

function renderImportAdvice(
  { spaces, nullMarkers }: FilesProposal,
  folder: string,
  args: CommandArguments,
): string {
  const options = args.options.filter(({ name }) =>
    readOptionNames.some((optionName) => name === `--${optionName}`),
  );
  const notes: string[] = [];

  options.push(...nullMarkers.map(toNullOption));
  if (nullMarkers.length > 0)
    notes.push(`--null: a cell with ${nullMarkers.join(' or ')} is taken for no value`);

  const fields = spaces.flatMap((space) => space.fields);
  if (fields.some((field) => findFieldCandidate(field)?.questions.has('timezone'))) {
    options.push({ name: '--timezone', value: 'UTC' });
    notes.push(
      '--timezone: the files name no time zone. If their times are local, use a name such as Europe/Berlin',
    );
  }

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

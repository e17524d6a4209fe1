import { type CommandDefinitions, environmentOption, type OptionDefinitions } from '../command.js';
import { skipTasksOption } from '../tasks/commands.js';

const formatOption: OptionDefinitions = {
  '--format': {
    placeholder: 'format',
    description: 'csv, jsonl or xlsx',
    default: 'by the ending of the file, else csv',
  },
};

/** The options that decide which cells a file has. The commands that propose spaces for files have them too. */
export const readingOptions: OptionDefinitions = {
  '--header': {
    placeholder: 'answer',
    description: 'yes, no, or the number of the header line',
  },
  '--encoding': {
    placeholder: 'name',
    description: 'Such as windows-1252 or shift_jis, for a file that is not UTF-8 and has no byte order mark',
  },
  '--delimiter': { placeholder: 'name', description: 'comma, semicolon, tab or pipe' },
  '--null': {
    placeholder: 'string',
    description:
      "A string that means null, such as NULL or '\\N'; '' if only empty cells are null. Repeatable",
  },
  '--escapes': { placeholder: 'style', description: 'backslash for a database dump, or none' },
  '--apostrophes': {
    placeholder: 'action',
    description: "remove or keep, for the apostrophe of a CSV cell such as '-5",
  },
  '--decimal': { placeholder: 'sign', description: 'point or comma, for numbers such as 1.234' },
  '--totals': {
    placeholder: 'action',
    description: 'skip or keep, for a line that has the sums of other rows',
  },
};

/** The commands that copy rows between a space and a file. */
export const fileCommands: CommandDefinitions = {
  export: {
    summary: 'Print the rows of a space as CSV, JSON Lines or .xlsx',
    details:
      'In CSV, a string that looks like a spreadsheet formula is prefixed with an apostrophe. An import removes the apostrophe.',
    operands: { '<space>': 'The name of the space' },
    options: {
      '--output': {
        placeholder: 'file',
        description: 'Write to this file instead of printing. The file appears only when it is complete',
      },
      ...formatOption,
      '--filter': {
        placeholder: 'json',
        description: `A GraphQL filter, such as '{"name":{"startsWith":"A"}}'`,
      },
      '--order-by': {
        placeholder: 'json',
        description: `A GraphQL order, such as '{"field":"NAME","direction":"DESC"}'`,
      },
      '--columns': { placeholder: 'fields', description: 'Only these fields, such as id,name' },
      '--delimiter': { placeholder: 'name', description: 'comma, semicolon or tab', default: 'comma' },
      '--decimal': { placeholder: 'sign', description: 'point or comma', default: 'point' },
      ...environmentOption,
    },
    example: 'export employees --output employees.csv',
    load: async () => (await import('./export.js')).runExportCommand,
  },
  import: {
    summary: 'Add the rows of a CSV, JSON or .xlsx file, or of a folder',
    details:
      'Repeat the command to continue an interrupted import. In a folder, a value such as orders.csv:dmy applies to one file. Exit code 1: problems found.',
    operands: {
      '<space-or-folder>': 'The name of the space; or a folder, whose files are named after their spaces',
      '[file]': 'The file to read into the space',
    },
    options: {
      '--dry-run': { description: 'List the problems, and write nothing' },
      '--all-problems': { description: 'List each line with a problem, and sum up nothing' },
      '--upsert': { description: 'Update rows whose id already exists, and add the other rows' },
      '--by': {
        placeholder: 'fields',
        description: 'Upsert by another unique key, such as email or tenant,email',
      },
      '--skip-invalid': { description: 'Write the valid rows even if others have problems' },
      ...skipTasksOption,
      ...formatOption,
      '--columns': {
        placeholder: 'fields',
        description:
          'The field of each column, such as id,name,-,brand.name, or pairs such as Title=name,#3=price',
      },
      '--sheet': { placeholder: 'name', description: 'The sheet to read, if a workbook has several' },
      '--ignore': {
        placeholder: 'columns',
        description: 'Skip these columns, such as notes,total or #1. Repeatable',
      },
      ...readingOptions,
      '--percent': {
        placeholder: 'meaning',
        description: 'fraction to read 52% as 0.52, or number to read 52',
      },
      '--controls': {
        placeholder: 'action',
        description: 'remove or space, for control characters that a field does not allow',
      },
      '--bounds': {
        placeholder: 'action',
        description: 'drop, to keep only the items of a PostgreSQL array such as [0:1]={a,b}',
      },
      '--dates': { placeholder: 'order', description: 'dmy, mdy or ymd, for dates such as 03/04/2025' },
      '--century': {
        placeholder: 'year',
        description: 'The earliest year that a two-digit year can mean: 1900, 1930, 1970 or 2000',
      },
      '--timezone': {
        placeholder: 'zone',
        description: 'For times without an offset, such as UTC or Europe/Berlin',
      },
      '--reformatted': {
        placeholder: 'action',
        description: 'keep or write, if a spreadsheet has changed a stored value, such as 01581 to 1581',
      },
      '--repeated': {
        placeholder: 'action',
        description: 'skip or add, for rows without an id that were imported before',
      },
      '--state': {
        placeholder: 'file',
        description: 'Record the progress in this file; for a folder, in this folder',
        default: 'FILE.SPACE.import',
      },
      '--restart': { description: 'Discard the recorded progress, and start over' },
      '--force-resume': {
        description: 'Continue even if rows that were imported so far are changed or gone',
      },
      '--resume-at': {
        placeholder: 'line',
        description:
          'Continue at this line, if the nodes can no longer tell whether the last batch was written',
      },
      ...environmentOption,
    },
    example: 'import employees employees.csv --dry-run',
    load: async () => (await import('./import.js')).runImportCommand,
  },
};

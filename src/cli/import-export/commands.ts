import { type CommandDefinitions, environmentOption, type OptionDefinitions } from '../command.js';

const formatOption: OptionDefinitions = {
  '--format': {
    placeholder: 'format',
    description: 'csv or jsonl',
    default: 'jsonl for a .jsonl or .ndjson file, else csv',
  },
};

/** The commands that copy rows between a space and a file. */
export const fileCommands: CommandDefinitions = {
  export: {
    summary: 'Print the rows of a space as CSV or JSON Lines',
    details:
      'In CSV, a string that a spreadsheet would take for a formula gets an apostrophe in front. An import removes it.',
    operands: { '<space>': 'The name of the space' },
    options: {
      '--output': {
        placeholder: 'file',
        description: 'Write this file instead. It has this name only when it is complete',
      },
      ...formatOption,
      '--filter': {
        placeholder: 'json',
        description: `The filter of the list, such as '{"name":{"startsWith":"A"}}'`,
      },
      '--order-by': {
        placeholder: 'json',
        description: `The order of the list, such as '{"field":"NAME","direction":"DESC"}'`,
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
    summary: 'Add the rows of a CSV or JSON Lines file',
    details: 'Repeat the command to continue an interrupted import. Exit code 1: problems found.',
    operands: { '<space>': 'The name of the space', '<file>': 'The file to read' },
    options: {
      '--dry-run': { description: 'List all problems, and write nothing' },
      '--upsert': { description: 'Update the rows whose id is stored, and add the others' },
      '--by': {
        placeholder: 'fields',
        description: 'Upsert by another unique key, such as email or tenant,email',
      },
      '--skip-invalid': { description: 'Write the valid rows even if others have problems' },
      ...formatOption,
      '--ignore': {
        placeholder: 'columns',
        description: 'Skip these columns, such as notes,total or #1. Repeatable',
      },
      '--encoding': {
        placeholder: 'name',
        description: 'Such as utf-8 or windows-1252, if the file does not tell',
      },
      '--delimiter': { placeholder: 'name', description: 'comma, semicolon, tab or pipe' },
      '--null': {
        placeholder: 'string',
        description: "The cell that stands for no value, such as NULL or '\\N'; '' if only an empty one does",
      },
      '--escapes': { placeholder: 'style', description: 'backslash for a dump of a database, or none' },
      '--decimal': { placeholder: 'sign', description: 'point or comma, for numbers such as 1.234' },
      '--dates': { placeholder: 'order', description: 'dmy, mdy or ymd, for dates such as 03/04/2025' },
      '--century': {
        placeholder: 'year',
        description: 'The first of the hundred years that two digits can mean: 1900, 1930, 1970 or 2000',
      },
      '--timezone': {
        placeholder: 'zone',
        description: 'For times without an offset, such as UTC or Europe/Berlin',
      },
      '--reformatted': {
        placeholder: 'action',
        description: 'keep or write, for a stored 01581 that a spreadsheet has saved as 1581',
      },
      '--repeated': {
        placeholder: 'action',
        description: 'skip or add, for rows without an id that were imported before',
      },
      '--state': {
        placeholder: 'file',
        description: 'Record the progress in this file',
        default: 'FILE.SPACE.import',
      },
      '--restart': { description: 'Forget the recorded progress, and begin again' },
      '--resume-at': {
        placeholder: 'line',
        description: 'Continue at this line, if the nodes no longer know about the last batch',
      },
      ...environmentOption,
    },
    example: 'import employees employees.csv --dry-run',
    load: async () => (await import('./import.js')).runImportCommand,
  },
};

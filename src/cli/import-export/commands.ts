import { environmentOption, type Commands } from '../command.js';

export const fileCommands = {
  export: {
    summary: 'Print the rows of a space as CSV or JSON Lines',
    operands: ['SPACE'],
    options: {
      '--output': [
        'Write the file that follows instead. It has this name only when it is complete',
        'a path',
      ],
      '--format': [
        'csv or jsonl. The default is jsonl for a file with this ending, else csv',
        'csv or jsonl',
      ],
      '--filter': ['The filter of the list as JSON, such as {"name":{"startsWith":"A"}}', 'JSON'],
      '--order-by': ['Its order as JSON, such as {"field":"NAME","direction":"DESC"}', 'JSON'],
      '--columns': ['Only these fields, such as id,name', 'names of fields'],
      '--delimiter': ['comma, semicolon or tab', 'comma, semicolon or tab'],
      '--decimal': ['point or comma', 'point or comma'],
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./export.js')).exportSpace(signal, args),
  },
  import: {
    summary: 'Add the rows of a CSV or JSON Lines file. Repeat it to go on. Exit code 1: problems found',
    operands: ['SPACE', 'FILE'],
    options: {
      '--dry-run': 'List all problems, and write nothing',
      '--upsert': 'Update the rows whose id is stored, and add the others',
      '--by': ['The same by another unique key, such as email or tenant,email', 'the fields of a unique key'],
      '--skip-invalid': 'Write the valid rows even if others have problems',
      '--format': [
        'csv or jsonl. The default is jsonl for a file with this ending, else csv',
        'csv or jsonl',
      ],
      '--ignore': ['Skip these columns, such as notes,total or #1', 'names of columns'],
      '--encoding': ['Such as utf-8 or windows-1252, if the file does not tell', 'an encoding'],
      '--delimiter': ['comma, semicolon, tab or pipe', 'comma, semicolon or tab'],
      '--null': [
        "The cell that stands for no value, such as NULL or '\\N'; '' if only an empty one does",
        'a text',
      ],
      '--escapes': ['backslash for a dump of a database, or none', 'backslash or none'],
      '--decimal': ['point or comma, for numbers such as 1.234', 'point or comma'],
      '--dates': ['dmy, mdy or ymd, for dates such as 03/04/2025', 'dmy, mdy or ymd'],
      '--century': [
        'The first of the hundred years that two digits can mean: 1900, 1930, 1970 or 2000',
        'a year',
      ],
      '--timezone': ['For times without an offset, such as UTC or Europe/Berlin', 'a time zone'],
      '--reformatted': [
        'keep or write, for a stored 01581 that a spreadsheet has saved as 1581',
        'keep or write',
      ],
      '--repeated': ['skip or add, for rows without an id that were imported before', 'skip or add'],
      '--state': ['Record the progress in the file that follows, instead of FILE.SPACE.import', 'a path'],
      '--restart': 'Forget the recorded progress, and begin again',
      '--resume-at': ['Go on at this line, if the nodes no longer know about the last batch', 'a line'],
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./import.js')).importFile(signal, args),
  },
} satisfies Commands;

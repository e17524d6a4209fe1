import { fileFormats, type FileFormat } from '../../import-export/file-job.js';
import { parseChoice } from '../../import-export/read/options.js';
import type { CommandArguments } from '../command-arguments.js';

/**
 * Returns the format that `--format` names, or else the format that the extension of the path suggests.
 * @throws BadInputError
 */
export function chooseFileFormat(path: string, args: CommandArguments): FileFormat {
  return parseChoice('--format', args.getValue('--format'), fileFormats) ?? findFormatByExtension(path);
}

function findFormatByExtension(path: string): FileFormat {
  if (/\.xlsx$/i.test(path)) return 'xlsx';
  return /\.(jsonl|ndjson)$/i.test(path) ? 'jsonl' : 'csv';
}

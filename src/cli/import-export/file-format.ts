import { BadInputError } from '../../base/errors.js';
import { type FileFormat, fileFormats } from '../../import-export/file-job.js';
import type { CommandArguments } from '../command-arguments.js';

/**
 * Returns the format that `--format` names, or else the format that the extension of the path suggests.
 * @throws BadInputError
 */
export function chooseFileFormat(path: string, args: CommandArguments): FileFormat {
  const name = args.getValue('--format') ?? findFormatByExtension(path);
  const format = fileFormats.find((supported) => supported === name);
  if (format === undefined) throw new BadInputError('--format', `must be one of ${fileFormats.join(', ')}`);
  return format;
}

function findFormatByExtension(path: string): FileFormat {
  if (/\.xlsx$/i.test(path)) return 'xlsx';
  return /\.(jsonl|ndjson)$/i.test(path) ? 'jsonl' : 'csv';
}

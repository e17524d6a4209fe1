import { readdir, readFile, writeFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';

const textExtensions: ReadonlySet<string> = new Set(['.html', '.js', '.css', '.svg', '.json', '.txt']);
/** Smaller files fit into one or two packets. */
const minBytes = 1_024;
// Higher levels take several times as long, and save a few percent.
const brotliQuality = 5;

export interface Sizes {
  readonly bytes: number;
  /** As sent to browsers. */
  readonly compressedBytes: number;
}

/** Writes a compressed copy of each text file of a directory. Resolves to the total sizes. */
export async function compressFolder(folder: string): Promise<Sizes> {
  const entries = await readdir(folder, { withFileTypes: true, recursive: true });
  const files = entries.filter((entry) => entry.isFile() && !entry.name.startsWith('.'));
  const sizes = await Promise.all(files.map((entry) => compressFile(join(entry.parentPath, entry.name))));
  return {
    bytes: sizes.reduce((sum, { bytes }) => sum + bytes, 0),
    compressedBytes: sizes.reduce((sum, { compressedBytes }) => sum + compressedBytes, 0),
  };
}

async function compressFile(path: string): Promise<Sizes> {
  const content = await readFile(path);
  const bytes = content.length;
  if (!textExtensions.has(extname(path)) || bytes < minBytes) return { bytes, compressedBytes: bytes };
  const [brotli, gzipped] = await Promise.all([
    promisify(brotliCompress)(content, { params: { [constants.BROTLI_PARAM_QUALITY]: brotliQuality } }),
    promisify(gzip)(content),
  ]);
  await Promise.all([writeFile(`${path}.br`, brotli), writeFile(`${path}.gz`, gzipped)]);
  return { bytes, compressedBytes: brotli.length };
}

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** A string must need no quotes in CSV. */
export type Cell = string | number | boolean | null;

export interface GeneratedTable {
  readonly name: string;
  readonly rowCount: number;
  /** Called once for each position, counted from 1. All rows have the same keys. */
  readonly generateRow: (position: number) => Readonly<Record<string, Cell>>;
}

const charactersPerWrite = 2 ** 16;

/** Writes a CSV file that is named after the table, and resolves to its path. Null is an empty cell. */
export async function writeTable(folder: string, table: GeneratedTable): Promise<string> {
  const path = join(folder, `${table.name}.csv`);
  await mkdir(folder, { recursive: true });
  await writeFile(path, generateChunks(table));
  return path;
}

function* generateChunks({ rowCount, generateRow }: GeneratedTable): Generator<string> {
  let chunk = '';
  for (let position = 1; position <= rowCount; position++) {
    const row = generateRow(position);
    if (position === 1) chunk = `${Object.keys(row).join()}\n`;
    chunk += `${Object.values(row).join()}\n`;
    if (chunk.length < charactersPerWrite) continue;
    yield chunk;
    chunk = '';
  }
  yield chunk;
}

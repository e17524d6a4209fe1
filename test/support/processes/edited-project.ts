import { readFile, rename, writeFile } from 'node:fs/promises';
import { type Document, parseDocument } from 'yaml';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { Launched } from './launched.js';
import type { Place } from './place.js';

export const spacesPath = ['roles_cfg', 'roles.records', 'spaces'];

/** Renames a new file over config.yaml: on a busy machine, `start` would report the empty file of a write in place. */
export async function saveConfig({ configPath }: Place, text: string): Promise<void> {
  await writeFile(`${configPath}~`, text);
  await rename(`${configPath}~`, configPath);
}

/** Saves config.yaml with a change. */
export async function editConfig(place: Place, change: (config: Document) => unknown): Promise<void> {
  const config = parseDocument(await readFile(place.configPath, 'utf8'));
  change(config);
  await saveConfig(place, String(config));
}

/** Declares the space `books`, with one row, and these fields after its id and title. */
export const declareBooks = (place: Place, ...others: readonly object[]): Promise<void> =>
  editConfig(place, (config) => {
    const fields = [{ name: 'id', type: 'unsigned' }, { name: 'title', type: 'string' }, ...others];
    config.setIn(spacesPath, { books: { fields, rows: [[1, 'Emma']] } });
  });

export const optionalText = (name: string) => ({ name, type: 'string', is_nullable: true, index: true });

const progressLines =
  /^(?:Checking the stored rows|Preparing the nodes|Switching the gateway|Completing): .*\n/gm;

/** Resolves to what `start` prints about a save, without the progress, which depends on the speed of the machine. */
export async function outputAfter(launched: Launched, save: () => unknown): Promise<string> {
  const { length } = launched.output;
  await save();
  const find = () => /^[^]*(?:Reloaded|Not reloaded)/.exec(launched.output.slice(length))?.[0] ?? null;
  const output = await waitFor('the save is handled', find, { timeoutMs: 30_000 });
  return output.replaceAll(progressLines, '');
}

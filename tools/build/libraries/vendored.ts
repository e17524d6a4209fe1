import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { packageRoot } from '../../../src/base/package-root.js';
import { type Library, buildStandardNotice } from './library.js';

/** The list of vendored libraries, relative to the package. */
export const vendoredFile = 'tools/build/libraries/vendored.yaml';

const listSchema = z.record(z.string(), z.record(z.string(), z.string()));
type VendoredList = z.infer<typeof listSchema>;

export const readVendoredList = (): VendoredList =>
  listSchema.parse(parse(readFileSync(join(packageRoot, vendoredFile), 'utf8')));

/** Resolves to the copies inside a package. Rejects if the list describes only another version of the package. */
export async function findCopies(
  { name, version }: Library,
  list: VendoredList,
): Promise<readonly Library[]> {
  const vendoredIn = `${name}@${version}`;
  const copies = list[vendoredIn];
  if (copies !== undefined)
    return Promise.all(Object.entries(copies).map((entry) => parseCopy(entry, vendoredIn)));

  const stale = Object.keys(list).find((id) => id.startsWith(`${name}@`));
  if (stale === undefined) return [];
  throw new Error(
    `${vendoredFile} describes ${stale}: update the entry with the libraries inside ${vendoredIn}`,
  );
}

async function parseCopy([id, terms]: readonly [string, string], vendoredIn: string): Promise<Library> {
  const [, prefix, name, version] = /^(generic:)?(@?[^@]+)(?:@(.+))?$/.exec(id) ?? [];
  const [license, holders] = terms.split(' © ');
  if (name === undefined || license === undefined || holders === undefined) {
    throw new Error(`${id} in ${vendoredFile} must have the form "name@version: license © holders"`);
  }
  const notice = await buildStandardNotice({ name, license, holders });
  return { type: prefix === undefined ? 'npm' : 'generic', name, version, license, notice, vendoredIn };
}

/** Captures the name of a package. Bundlers leave such paths in comments, module ids and source maps. */
const packagePath = /node_modules\/((?:@[\w.-]+\/)?\w[\w.-]*)(?=\/)/g;

/** Throws if the files of a package, or their source maps, have the path of a library that is not among `known`. */
export function checkCopiesAreListed(files: readonly string[], known: readonly Library[]): void {
  const paths = files.flatMap((file) => [file, `${file}.map`]).filter((path) => existsSync(path));
  for (const path of paths) {
    const names = new Set(Array.from(readFileSync(path, 'utf8').matchAll(packagePath), ([, name]) => name));
    for (const { name } of known) names.delete(name);
    if (names.size > 0)
      throw new Error(`${path} contains ${[...names].join(', ')}: add each to ${vendoredFile}`);
  }
}

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Plugin } from 'rolldown';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  readonly author?: string | { readonly name: string };
}

/** Adds a file with the licenses of all libraries in the bundle, as these licenses require. */
export const licenses: Plugin = {
  name: 'licenses',
  async generateBundle(_, files) {
    const folders = Object.values(files)
      .flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))
      .flatMap((id) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? []);
    const sections = await Promise.all([...new Set(folders)].map(describeLibrary));
    const source = ['# Bundled libraries', ...new Set(sections.toSorted())].join('\n\n');
    this.emitFile({ type: 'asset', fileName: 'licenses.md', source });
  },
};

async function describeLibrary(folder: string): Promise<string> {
  const read = (file: string) => readFile(join(folder, file), 'utf8');
  const { name, version, license, author = 'its authors' }: Manifest = JSON.parse(await read('package.json'));
  const files = (await readdir(folder)).filter((file) => /^(?:licen[cs]e|notice|copying)\b/i.test(file));
  const texts = await Promise.all(files.map(read));
  const credit = `By ${typeof author === 'string' ? author : author.name}. Published without a license file.`;
  return `## ${name} ${version} (${license})\n\n${texts.join('\n\n') || credit}`;
}

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { OutputBundle, Plugin } from 'rolldown';
import { packageRoot } from '../../src/base/package-root.js';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
}

const readManifest = async (folder: string): Promise<Manifest> =>
  JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'));

/** The folders of the libraries in a bundle. */
function foldersOf(files: OutputBundle): readonly string[] {
  const folders = Object.values(files)
    .flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))
    .flatMap((id) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? []);
  return [...new Set(folders)];
}

/** Adds a file with the licenses of all libraries in the bundle, as these licenses require. */
export const licenses: Plugin = {
  name: 'licenses',
  async generateBundle(_, files) {
    const sections = await Promise.all(foldersOf(files).map(describeLibrary));
    const source = ['# Bundled libraries', ...new Set(sections.toSorted())].join('\n\n');
    this.emitFile({ type: 'asset', fileName: 'licenses.md', source });
  },
};

async function describeLibrary(folder: string): Promise<string> {
  const { name, version, license, author = 'its authors' } = await readManifest(folder);
  const files = (await readdir(folder)).filter((file) => /^(?:licen[cs]e|notice|copying)\b/i.test(file));
  const texts = await Promise.all(files.map((file) => readFile(join(folder, file), 'utf8')));
  const credit = `By ${typeof author === 'string' ? author : author.name}. Published without a license file.`;
  return `## ${name} ${version} (${license})\n\n${texts.join('\n\n') || credit}`;
}

/**
 * Adds a bill of materials in the format CycloneDX: a bundle has no package.json of its libraries that a scanner could find.
 * `copied`: libraries that are added to the bundle as they are.
 */
export const billOfMaterials = (copied: readonly Manifest[] = []): Plugin => ({
  name: 'bill-of-materials',
  async generateBundle(_, files) {
    const manifests = [...copied, ...(await Promise.all(foldersOf(files).map(readManifest)))];
    const byUrl = new Map(manifests.map(componentOf).map((component) => [component.purl, component]));
    const bill = {
      bomFormat: 'CycloneDX',
      specVersion: '1.5',
      version: 1,
      metadata: { component: { ...componentOf(await readManifest(packageRoot)), type: 'application' } },
      components: [...byUrl.values()].toSorted((a, b) => (a.purl < b.purl ? -1 : 1)),
    };
    this.emitFile({ type: 'asset', fileName: 'sbom.cdx.json', source: `${JSON.stringify(bill, null, 2)}\n` });
  },
});

function componentOf({ name, version, license }: Manifest) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const terms = typeof license === 'string' && { licenses: [{ expression: license }] };
  return { type: 'library', 'bom-ref': purl, name, version, purl, ...terms };
}

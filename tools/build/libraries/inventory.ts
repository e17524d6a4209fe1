import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Plugin } from 'rolldown';
import { asObject } from '../../../src/base/json.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { type Library, readLibrary } from './library.js';
import { checkCopiesAreListed, findCopies, readVendoredList } from './vendored.js';

/** Collects the packages that the program or a page ships, and writes their notices and their bill of materials. */
export class Inventory {
  readonly #filesByFolder = new Map<string, Set<string>>();

  /** Adds a package. `files` are searched for vendored libraries. */
  add(folder: string, files: readonly string[] = []): void {
    const known = this.#filesByFolder.get(folder) ?? new Set();
    for (const file of files) known.add(file);
    this.#filesByFolder.set(folder, known);
  }

  /** Creates a plugin that adds the packages in a bundle. */
  createPlugin(): Plugin {
    return {
      name: 'inventory',
      renderChunk: (_code, { moduleIds }) => {
        for (const id of moduleIds) {
          const [folder] = /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? [];
          if (folder !== undefined) this.add(folder, [id]);
        }
      },
    };
  }

  /** Adds `bundleDependencies` and their dependencies, which npm packs as they are. */
  async addPackedDependencies(): Promise<void> {
    const lock = asObject(JSON.parse(await readFile(join(packageRoot, 'package-lock.json'), 'utf8')));
    for (const [path, entry] of Object.entries(asObject(lock['packages']))) {
      if (asObject(entry)['inBundle'] !== true) continue;
      const folder = join(packageRoot, path);
      const names = await readdir(folder, { recursive: true });
      const scripts = names.filter((name) => /^(?!node_modules\/|test\/).*\.[cm]?js$/.test(name));
      this.add(
        folder,
        scripts.map((name) => join(folder, name)),
      );
    }
  }

  /** Writes `sbom.cdx.json` and the notices into a folder. Rejects if a license text is missing, or vendored.yaml is stale. */
  async write(folder: string, noticesFile: string): Promise<void> {
    const libraries = await this.#readLibraries();
    const bill = buildBill(await readLibrary(packageRoot), libraries);
    const noticesPath = join(folder, noticesFile);
    await mkdir(dirname(noticesPath), { recursive: true });
    await writeFile(noticesPath, renderNotices(libraries));
    await writeFile(join(folder, 'sbom.cdx.json'), `${JSON.stringify(bill, null, 2)}\n`);
  }

  async #readLibraries(): Promise<readonly Library[]> {
    const vendored = readVendoredList();
    const libraries: Library[] = [];
    for (const [folder, files] of this.#filesByFolder) {
      const library = await readLibrary(folder);
      const withCopies = [library, ...(await findCopies(library, vendored))];
      checkCopiesAreListed([...files], withCopies);
      libraries.push(...withCopies);
    }
    return libraries;
  }
}

function renderNotices(libraries: readonly Library[]): string {
  const sections = libraries.map(({ name, version, license, notice, vendoredIn }) => {
    const title = version === undefined ? name : `${name} ${version}`;
    const place = vendoredIn === undefined ? '' : `, inside ${vendoredIn}`;
    return `## ${title} (${license})${place}\n\n${notice}\n`;
  });
  return ['# Bundled libraries\n', ...new Set(sections.toSorted())].join('\n');
}

/** Builds a CycloneDX document. Vendored copies are not nested, because not all scanners read nested components. */
function buildBill(application: Library, libraries: readonly Library[]) {
  const byRef = new Map(libraries.map(toComponent).map((component) => [component['bom-ref'], component]));
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { ...toComponent(application), type: 'application' } },
    components: [...byRef.keys()].toSorted().map((ref) => byRef.get(ref)),
  };
}

function toComponent({ type, name, version, license, vendoredIn }: Library) {
  const suffix = version === undefined ? '' : `@${version}`;
  const purl = `pkg:${type}/${name.replace('@', '%40')}${suffix}`;
  const component = {
    type: 'library',
    'bom-ref': purl,
    name,
    version,
    purl,
    licenses: [{ expression: license }],
  };
  if (vendoredIn === undefined) return component;
  return { ...component, 'bom-ref': `${purl}|${vendoredIn}`, description: `Vendored in ${vendoredIn}` };
}

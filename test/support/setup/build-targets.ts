import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { packageRoot } from '../../../src/base/package-root.js';

const importOfValues = /(?:^import (?!type )[^;']*|\bimport\()'(\.[^']+)\.js'/gm;
const useOfProgram = /\bdist\/(bundled|src|tools)\b/;
const useOfPages = /'dist\/pages'|^import (?!type ).+ from 'playwright-core'/m;

/** Of the product, only the module `employee-gateway/testing` runs built files. */
function canRunBuiltFiles(path: string): boolean {
  const name = relative(packageRoot, path);
  return /^(test|tools|src\/testing)\//.test(name) && existsSync(path);
}

/** Returns the sources of the files, and of their direct and indirect imports that can run built files. */
function readWithImports(files: readonly string[]): readonly string[] {
  const paths = new Set(files);
  const sources: string[] = [];
  for (const path of paths) {
    const source = readFileSync(path, 'utf8');
    sources.push(source);
    for (const [, name] of source.matchAll(importOfValues)) {
      const imported = join(dirname(path), `${name}.ts`);
      if (canRunBuiltFiles(imported)) paths.add(imported);
    }
  }
  return sources;
}

/** Returns the targets of tools/build/build.sh that test files need, judging by the paths in them and in their imports. */
export function findBuildTargets(testFiles: readonly string[]): readonly string[] {
  const sources = readWithImports(testFiles);
  // The program serves the pages.
  if (sources.some((source) => useOfProgram.test(source))) return ['pages', 'bundle'];
  if (sources.some((source) => useOfPages.test(source))) return ['pages'];
  return [];
}

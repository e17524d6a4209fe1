import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isObject } from '../base/json.js';
import type { ImportedFiles } from './imported-files.js';

/* Finds and validates the Apollo Server plugins that a project exports from its file plugins.ts. */

const fileNames = ['plugins.ts', 'plugins.mts', 'plugins.js', 'plugins.mjs'];

/** Returns the plugin files in a folder. Records every possible path in `imported`, so that a new file causes a reload. */
export function findPluginFiles(folder: string, imported: ImportedFiles | undefined): readonly string[] {
  const paths = fileNames.map((name) => join(folder, name));
  for (const path of paths) imported?.add(path);
  return paths.filter((path) => existsSync(path));
}

/**
 * Returns the plugins in the exports of a plugin file. Returns null if the file has neither a `plugins` nor a default
 * export, because a project can have the file for another tool.
 * @throws Error if the export is not a list of plugins
 */
export function parsePlugins(moduleExports: unknown): readonly object[] | null {
  const plugins = findPluginExport(moduleExports);
  if (plugins === undefined) return null;
  if (!Array.isArray(plugins)) throw new Error('export a list: export default [plugin]');

  return plugins.flatMap((item: unknown, index) => {
    // A conditional item such as `isProduction && plugin` is skipped when its condition is false.
    if (item == null || item === false) return [];
    if (isObject(item) && !(item instanceof Promise)) return [item];
    throw new Error(`item ${index + 1} of the list is no plugin: ${suggestFix(item)}`);
  });
}

/** Returns the export that should be the list of plugins, or undefined if there is no such export. */
function findPluginExport(moduleExports: unknown): unknown {
  // CommonJS allows `module.exports = [plugin]`.
  if (Array.isArray(moduleExports)) return moduleExports;
  if (!isObject(moduleExports)) return undefined;
  const { default: defaultExport, plugins } = moduleExports;
  return plugins === undefined ? defaultExport : plugins;
}

function suggestFix(invalidItem: unknown): string {
  if (typeof invalidItem === 'function') return 'call it';
  if (invalidItem instanceof Promise) return 'await it';
  return 'remove it';
}

const hooks = ['serverWillStart', 'requestDidStart', 'unexpectedErrorProcessingRequest', 'startupDidFail'];

/** Returns a warning if a plugin has no effect, for example because it was written for another server. Otherwise null. */
export function findPluginProblem(plugin: object): string | null {
  const hasHook = hooks.some((hook) => hook in plugin);
  const isBuiltIntoApollo = '__internal_plugin_id__' in plugin;
  if (hasHook || isBuiltIntoApollo) return null;
  return `does nothing: it needs one of the hooks ${hooks.join(', ')}`;
}

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isObject } from '../base/json.js';
import type { ImportedFiles } from './imported-files.js';

const names = ['plugins.ts', 'plugins.mts', 'plugins.js', 'plugins.mjs'];

/** The files with plugins of Apollo Server in the folder of a project. */
export function findPluginFiles(folder: string, imported: ImportedFiles | undefined): readonly string[] {
  const paths = names.map((name) => join(folder, name));
  for (const path of paths) imported?.add(path);
  return paths.filter((path) => existsSync(path));
}

/** The plugins in the exports of such a file. Null without any list, because a project can have the file for another tool. @throws Error */
export function parsePlugins(exported: unknown): readonly object[] | null {
  const { default: byDefault, plugins = byDefault } = isObject(exported)
    ? exported
    : { default: Array.isArray(exported) ? exported : undefined };
  if (plugins === undefined) return null;
  if (!Array.isArray(plugins)) throw new Error('export a list: export default [plugin]');
  // `isProduction && plugin`
  return plugins.flatMap((plugin: unknown, at) => {
    if (plugin == null || plugin === false) return [];
    if (isObject(plugin) && !(plugin instanceof Promise)) return [plugin];
    const advice =
      typeof plugin === 'function' ? 'call it' : plugin instanceof Promise ? 'await it' : 'remove it';
    throw new Error(`item ${at + 1} of the list is no plugin: ${advice}`);
  });
}

const hooks = ['serverWillStart', 'requestDidStart', 'unexpectedErrorProcessingRequest', 'startupDidFail'];

/** Why a plugin does nothing, such as one for another server; null if it has a hook, or is one of Apollo's own. */
export const problemWithPlugin = (plugin: object): string | null =>
  [...hooks, '__internal_plugin_id__'].some((hook) => hook in plugin)
    ? null
    : `does nothing: it needs one of the hooks ${hooks.join(', ')}`;

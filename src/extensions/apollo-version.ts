import { registerHooks, type ResolveHookSync } from 'node:module';
import { OperatorError } from '../base/errors.js';
import { readInstalledPackage } from './installed-package.js';

/*
 * The built-in plugins of Apollo Server use the internals of their own major version, so those of another version would start, and then
 * fail each request. A plugin that imports only types loads nothing, and works with any version.
 */

/** The major version of @apollo/server in the gateway. */
export const apolloMajorVersion = 6;

const apolloFolder = '/node_modules/@apollo/server/';

/** Describes each import of another version. Node cannot unload a module, so these stay until the process ends. */
const foreignImports = new Set<string>();
let isWatching = false;

/** Records from now on which modules import another major version of Apollo Server. Idempotent. */
export function watchApolloImports(): void {
  if (isWatching) return;
  isWatching = true;
  registerHooks({ resolve: resolveAndRecord });
}

const resolveAndRecord: ResolveHookSync = (specifier, context, resolveNext) => {
  const resolved = resolveNext(specifier, context);
  const { parentURL = '' } = context;
  const entersApollo = resolved.url.includes(apolloFolder) && !parentURL.includes(apolloFolder);
  const apollo = entersApollo ? readInstalledPackage(resolved.url) : null;
  if (apollo?.name === '@apollo/server' && apollo.major !== apolloMajorVersion) {
    const plugin = /\/plugin\/(\w+)\//.exec(resolved.url)?.[1];
    const entry = plugin === undefined ? apollo.name : `${apollo.name}/plugin/${plugin}`;
    foreignImports.add(`${nameImporter(parentURL)} loads ${entry} in version ${apollo.version}`);
  }
  return resolved;
};

/** The gateway imports packages on behalf of the project's files, so such an import has a module of the gateway as its parent. */
function nameImporter(parentUrl: string): string {
  const importer = readInstalledPackage(parentUrl);
  const isProject = importer === null || importer.name === readInstalledPackage(import.meta.url)?.name;
  return isProject ? 'the project' : `${importer.name} ${importer.version}`;
}

/** @throws OperatorError if another major version of Apollo Server was loaded */
export function assertOwnApolloVersion(): void {
  if (foreignImports.size === 0) return;
  throw new OperatorError(`Plugins need Apollo Server ${apolloMajorVersion}, which the gateway runs`, [
    ...foreignImports,
    `update graphql and the plugins, install version ${apolloMajorVersion} of @apollo/server, and start again`,
  ]);
}

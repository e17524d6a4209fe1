import { createRequire } from 'node:module';
import * as graphql from 'graphql';

/** The files of graphql that define the classes of a schema and of errors. Other files use only their public exports. */
const classFiles =
  /^(.*\/node_modules\/graphql)\/(?:type\/(?:definition|directives|introspection|scalars|schema)|error\/GraphQLError)\.js$/;

let isShared = false;

/**
 * graphql recognizes types and errors by `instanceof`, so the copy that a project installs for its plugins would refuse the schema
 * of our bundle. From now on, each further copy of the same major version gets our classes, however it is imported.
 */
export function shareGraphQL(): void {
  if (isShared) return;
  isShared = true;
  const require = createRequire(import.meta.url);
  // oxlint-disable-next-line typescript/no-deprecated -- the only hook of Node 20 that `require` and `import` both pass
  const { extensions } = require;
  const load = extensions['.js'];
  extensions['.js'] = (module, file) => {
    const folder = classFiles.exec(file)?.[1];
    const { versionInfo }: Partial<typeof graphql> =
      folder === undefined ? {} : require(`${folder}/version.js`);
    if (versionInfo?.major === graphql.versionInfo.major) module.exports = graphql;
    else load(module, file);
  };
}

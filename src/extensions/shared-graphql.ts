import { createRequire } from 'node:module';
import * as graphql from 'graphql';

/**
 * Matches the files of the graphql package that define the classes of schemas and errors, and captures the folder of the
 * package. The rest of the package imports only public names from these files. Each of these files can therefore be
 * replaced by the main module of the gateway's copy, which exports all public names.
 */
const classFilePattern =
  /^(.*\/node_modules\/graphql)\/(?:type\/(?:definition|directives|introspection|scalars|schema)|error\/GraphQLError)\.js$/;

let isShared = false;

/**
 * Patches Node's module loader, so that each copy of graphql that is loaded later uses the classes of the gateway's copy,
 * if both have the same major version. graphql recognizes types and errors by `instanceof`, so the copy that a project
 * installs for its plugins would otherwise refuse the gateway's schema. The errors of another major version are accepted
 * too. Idempotent.
 */
export function shareGraphQL(): void {
  if (isShared) return;
  isShared = true;
  acceptErrorsOfOtherCopies();

  const require = createRequire(import.meta.url);
  const isReplaceable = (file: string): boolean => {
    const packageFolder = classFilePattern.exec(file)?.[1];
    if (packageFolder === undefined) return false;
    const { versionInfo }: Partial<typeof graphql> = require(`${packageFolder}/version.js`);
    return versionInfo?.major === graphql.versionInfo.major;
  };

  // oxlint-disable-next-line typescript/no-deprecated -- `require` and `import` both pass this hook, and it can replace the exports
  const { extensions } = require;
  const loadOriginal = extensions['.js'];
  extensions['.js'] = (module, file) => {
    if (isReplaceable(file)) module.exports = graphql;
    else loadOriginal(module, file);
  };
}

/**
 * Makes `instanceof GraphQLError` true for the errors of any copy of graphql 16 or later, which have the same fields. Apollo Server
 * tests errors that way too. The loader cannot replace the class in graphql 17, which Node loads as an ES module.
 */
function acceptErrorsOfOtherCopies(): void {
  const { GraphQLError } = graphql;
  function hasInstance(this: unknown, value: unknown): boolean {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    // Subclasses inherit this method.
    if (this !== GraphQLError) return false;
    return value instanceof Error && Reflect.get(value, Symbol.toStringTag) === 'GraphQLError';
  }
  Object.defineProperty(GraphQLError, Symbol.hasInstance, { value: hasInstance, configurable: true });
}

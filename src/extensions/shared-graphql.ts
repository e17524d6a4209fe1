import { readFileSync } from 'node:fs';
import { registerHooks, type LoadHookSync } from 'node:module';
import * as graphql from 'graphql';
import { readInstalledPackage } from './installed-package.js';

/** Matches the URLs of the files of the package graphql that define the classes of schemas and errors, in either module format. */
const classFilePattern =
  /\/node_modules\/graphql\/(?:type\/(?:definition|directives|introspection|scalars|schema)|error\/GraphQLError)\.m?js$/;

/** The major versions whose functions work with the gateway's classes. Many libraries for plugins still need 16. */
const sharingVersions: ReadonlySet<number> = new Set([16, graphql.versionInfo.major]);

/** The changed files find the gateway's copy under this global symbol, because the bundle has no module that they could import. */
const symbolKey = 'employee-gateway.graphql';
const sharedCopy = `globalThis[Symbol.for('${symbolKey}')]`;

/**
 * Hooks into Node's module loader, so that each copy of graphql that is loaded later uses the classes of the gateway's copy. A copy
 * recognizes only its own types and errors, so the copy that a project installs for its plugins would otherwise refuse the gateway's
 * schema. Idempotent.
 */
export function shareGraphQL(): void {
  if (Symbol.for(symbolKey) in globalThis) return;
  Object.defineProperty(globalThis, Symbol.for(symbolKey), { value: graphql });
  acceptErrorsOfOtherCopies();
  registerHooks({ load: loadWithSharedClasses });
}

/** Replaces the public exports of a class file, and keeps its private exports. */
const loadWithSharedClasses: LoadHookSync = (url, context, loadNext) => {
  const isReplaced = classFilePattern.test(url) && sharingVersions.has(readInstalledPackage(url)?.major ?? 0);
  if (!isReplaced) return loadNext(url, context);

  if (url.endsWith('.mjs')) {
    // With a query, the URL no longer matches the pattern.
    const source = `export * from ${JSON.stringify(`${url}?original`)};
      export const { ${Object.keys(graphql).join()} } = ${sharedCopy};`;
    return { format: 'module', source, shortCircuit: true };
  }
  const source = `${readFileSync(new URL(url), 'utf8')}
    for (const name in exports) exports[name] = ${sharedCopy}[name] ?? exports[name];`;
  return { format: 'commonjs', source, shortCircuit: true };
};

/**
 * Makes `instanceof GraphQLError` true for the errors of any copy of graphql 16 or later, which have the same fields. Apollo Server
 * tests errors that way too. The loader does not see a copy that a plugin has bundled.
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

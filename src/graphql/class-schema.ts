import { version, type GraphQLSchema } from 'graphql';
import semver from 'semver';
import { buildSchemaSync, type BuildSchemaOptions } from 'type-graphql';

/**
 * Builds a schema from the classes of type-graphql. That library works with graphql 17, but refuses every version except 16, and has no
 * option for this check. So its test of the version is answered here, only during this synchronous call. `overrides` in package.json does
 * the same for npm.
 */
export function buildClassSchema(options: BuildSchemaOptions): GraphQLSchema {
  const { satisfies } = semver;
  semver.satisfies = (tested, ...rest) => tested === version || satisfies(tested, ...rest);
  try {
    return buildSchemaSync(options);
  } finally {
    semver.satisfies = satisfies;
  }
}

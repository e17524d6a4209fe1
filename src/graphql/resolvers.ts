import type { ClassType } from 'type-graphql';

/**
 * Add resolvers of your own here: classes of type-graphql (https://typegraphql.com/docs/resolvers.html). `@Authorized` names the
 * permissions of each query, mutation and subscription. examples/operations/raise-salaries.ts is an example.
 */
export const resolvers: readonly ClassType[] = [];

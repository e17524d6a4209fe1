import { liveDirective } from '../../base/operation-kind.js';
import type { SchemaFeature } from './feature.js';

/**
 * Adds the two forms of a live query to the schema: `subscription { live { … } }` and `query @live { … }`. The code in
 * graphql/live executes both, so the resolver only supplies an empty root for the nested query.
 */
export const liveFeature: SchemaFeature = function* ({ names }) {
  const field = names.allocate('live', { needs: (name) => [`Subscription.${name}`] });
  yield [
    {
      typeDefs: `
"Sends the result of the query immediately, and again whenever the result changes. Requires a WebSocket or an event stream."
directive @${liveDirective} on QUERY

extend type Subscription {
  "Sends the result of a query immediately, and again whenever the result changes. Continues after a failover."
  ${field}: Query!
}`,
      members: { [`Subscription.${field}`]: { requires: [], isLive: true, resolve: () => ({}) } },
    },
  ];
};

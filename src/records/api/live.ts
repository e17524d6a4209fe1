import { liveDirective } from '../../base/operation-kind.js';
import type { SchemaFeature } from './feature.js';

/**
 * Adds the two forms of a live query to the schema: `subscription { live { … } }` and `query @live { … }`. The code in
 * graphql/live executes both, so the resolver only supplies an empty root for the nested query.
 */
export const liveFeature: SchemaFeature = ({ names }) => {
  const field = names.allocate('live', { needs: (name) => [`Subscription.${name}`] });
  return {
    typeDefs: `
"Sends the result of the query at once, and again whenever it differs. Needs a WebSocket or an event stream."
directive @${liveDirective} on QUERY

extend type Subscription {
  "Sends the result of a query at once, and again whenever it differs, also through a change of the leader."
  ${field}: Query!
}`,
    members: { [`Subscription.${field}`]: { requires: [], isLive: true, resolve: () => ({}) } },
  };
};

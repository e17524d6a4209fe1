import { liveDirective } from '../../base/operation-kind.js';
import type { SchemaFeature } from './feature.js';

/** `subscription { live }` and `query @live`. graphql/live executes both. */
export const live: SchemaFeature = ({ names }) => {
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

import { examplesFor, linkedExamples } from '../examples.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { gatewayUrl } from '../gateway-url.js';

/** Defined by middleware.js. */
declare global {
  interface Window {
    GraphQLPlayground: { init(root: Element | null, options: object): void };
  }
}

const examples = [...linkedExamples(location.search), ...examplesFor((await fetchSpaces()) ?? [])];
const endpoint = gatewayUrl('graphql').href;

// Never read the endpoint from the page URL: a crafted link could send the queries of a user to another site.
window.GraphQLPlayground.init(document.querySelector('#root'), {
  endpoint,
  subscriptionEndpoint: endpoint.replace(/^http/, 'ws'),
  // Polling would load the schema every 2 s.
  settings: { 'schema.polling.enable': false, 'request.credentials': 'same-origin' },
  tabs: examples.map((example) => ({ ...example, endpoint })),
});

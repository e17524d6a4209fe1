import { decodeViewer } from '../../../viewer.js';
import { formatTableQuery, type ShownTable } from '../../state/table-query.js';
import { useIsPageServed, useToken } from '../hooks.js';

const tokenAdvice = `# Playground does not send the token of the console.
# Enter one under HTTP HEADERS:
# { "Authorization": "Bearer <token>" }
`;

/** Opens the query of a table in Playground, in a new tab. Renders nothing if the gateway does not serve Playground. */
export function PlaygroundLink(table: ShownTable) {
  const isPageServed = useIsPageServed();
  const { token } = useToken();
  if (!isPageServed('/playground')) return null;

  // Playground shares a token from "View as".
  const advice = token === null || decodeViewer(token) !== null ? '' : tokenAdvice;
  const parameters = new URLSearchParams({ query: advice + formatTableQuery(table) });
  // A fragment is not sent to the server. So no proxy logs the search text, or refuses the URL of a long filter.
  return (
    <a class="menu-item" href={`./playground#${parameters}`} target="_blank">
      Open in Playground
    </a>
  );
}

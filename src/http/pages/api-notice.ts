import type { FastifyReply, FastifyRequest } from 'fastify';
import type { PageName } from './page-names.js';

/** Matches a URL with a non-empty parameter `query` or `extensions`. */
const operationInUrl = /[?&](?:query|extensions)=[^&]/;

/** True if a browser opens the address of the API without a GraphQL operation. */
export function isBrowserVisit({ method, url, headers }: FastifyRequest): boolean {
  if (method !== 'GET') return false;
  const acceptsHtml = headers.accept?.includes('text/html') === true;
  return acceptsHtml && !operationInUrl.test(url);
}

/** The pages in which users can write operations, in order of preference. */
const editors = [
  { name: 'graphiql', title: 'GraphiQL' },
  { name: 'playground', title: 'GraphQL Playground' },
] as const;

/** Sends an HTML page that explains the address of the API, and links to a GraphQL editor if one is served. */
export function sendApiNotice(reply: FastifyReply, servedPages: readonly PageName[]): FastifyReply {
  const notice = renderNotice(reply.request.url, servedPages);
  return reply
    .headers({ 'cache-control': 'no-store', vary: 'accept, origin' })
    .type('text/html; charset=utf-8')
    .send(`<!doctype html>\n<html lang="en">\n<title>GraphQL</title>\n<p>${notice}</p>\n</html>\n`);
}

function renderNotice(url: string, servedPages: readonly PageName[]): string {
  const editor = editors.find(({ name }) => servedPages.includes(name));
  if (editor === undefined) return 'This address serves GraphQL to programs, which send operations by POST.';

  // The link is relative, because a proxy can serve the gateway under any path.
  const [path = ''] = url.split('?', 1);
  const root = path.endsWith('/') ? '../' : './';
  const link = `<a href="${root}${editor.name}">${editor.title}</a>`;
  return `This address serves GraphQL to programs; to send operations from a browser, open ${link}.`;
}

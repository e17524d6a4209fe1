import type { FastifyReply, FastifyRequest } from 'fastify';
import type { PageName } from './page-names.js';

/** True if a browser opens the address of the API without an operation. */
export const isVisit = ({ method, url, headers }: FastifyRequest): boolean =>
  method === 'GET' &&
  headers.accept?.includes('text/html') === true &&
  !/[?&](?:query|extensions)=[^&]/.test(url);

const pages = [
  ['graphiql', 'GraphiQL'],
  ['playground', 'GraphQL Playground'],
] as const;

/** Says where to send operations from a browser, if one of the pages for it is served. */
export function sendApiNotice(reply: FastifyReply, served: readonly PageName[]): FastifyReply {
  const page = pages.find(([name]) => served.includes(name));
  // Relative, because a proxy can serve the gateway under any path.
  const root = /^[^?]*\/(?:\?|$)/.test(reply.request.url) ? '../' : './';
  const text =
    page === undefined
      ? 'This address serves GraphQL to programs, which send operations by POST.'
      : `This address serves GraphQL to programs; to send operations from a browser, open <a href="${root}${page[0]}">${page[1]}</a>.`;
  return reply
    .headers({ 'cache-control': 'no-store', vary: 'accept, origin' })
    .type('text/html; charset=utf-8')
    .send(`<!doctype html>\n<html lang="en">\n<title>GraphQL</title>\n<p>${text}</p>\n</html>\n`);
}

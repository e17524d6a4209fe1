import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import fastifyStatic from '@fastify/static';
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { WithoutToken } from '../../auth/identity.js';
import { createRuledIdentities } from '../../graphql/context.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { describeSpaces } from '../../records/api/description.js';
import { cspHeaders, type CspPolicy } from '../security-headers.js';
import { seesOperations } from '../expensive-operations-route.js';
import type { PageName } from './page-names.js';
import { pageScriptHashOf } from './page-script.js';

/** A browser UI, built by `npm run pages`. */
interface Page {
  /** Its folder in the directory of pages, and in /pages/ of the gateway. */
  readonly name: PageName;
  readonly path: string;
  readonly title: string;
  readonly policy: CspPolicy;
  /** A similar page, to use until this one is built. */
  readonly alternative: string | null;
}

interface PagesOptions {
  /** The pages that are served. */
  readonly pages: readonly PageName[];
  /** If such a request is refused, there is no link to the schema: a link cannot send a token. */
  readonly withoutToken: WithoutToken;
  /** The directory of built pages. A page that is built later is served from then on. */
  readonly directory: string;
  /** True if clients may read the schema. */
  readonly introspection: boolean;
  readonly projectName: string;
  readonly api: ServedApi;
  /** True if the schema can change: open pages then poll the header `x-schema-id`. */
  readonly isReloadable: boolean;
  /** True if the pages must offer no mutation. */
  readonly isReadOnly: boolean;
}

const knownPages: readonly Page[] = [
  { name: 'console', path: '/', title: 'Console', policy: 'strict', alternative: null },
  {
    name: 'graphiql',
    path: '/graphiql',
    title: 'GraphiQL',
    policy: 'inline-styles',
    alternative: '/playground',
  },
  {
    name: 'playground',
    path: '/playground',
    title: 'GraphQL Playground',
    policy: 'inline-styles',
    alternative: '/graphiql',
  },
];

export const schemaPath = '/schema.graphql';
/** The declared spaces, as the client may use them. Pages need it, also where clients may not read the schema. */
export const spacesPath = '/spaces.json';

const knownPaths = [
  ['/graphql', 'GraphQL: POST, GET, WebSocket'],
  [schemaPath, 'its schema'],
  ['/', 'the console'],
  ['/graphiql', 'GraphiQL'],
  ['/playground', 'GraphQL Playground'],
  ['/livez', 'health: this process responds'],
  ['/readyz', 'health: there is a writable leader'],
] as const;

/** One year, the maximum of caches. The name of a file changes with its content. */
const immutable = 'public, max-age=31536000, immutable';

/** Adds the routes of the pages, and of their files under `/pages/<name>/assets/`. */
export function addPages(app: FastifyInstance, options: PagesOptions): void {
  void app.register(async (scope) => {
    // The default, for errors: a file that is missing during a rolling upgrade exists after it.
    scope.addHook('onRequest', async (_request, { raw }) => void raw.setHeader('cache-control', 'no-store'));
    addRoutes(scope, options);
  });
}

function addRoutes(app: FastifyInstance, options: PagesOptions): void {
  const { directory, introspection, withoutToken, projectName, api } = options;
  const pages = knownPages.filter(({ name }) => options.pages.includes(name));
  const pagePaths: ReadonlySet<unknown> = new Set(pages.map(({ path }) => path));
  const names: ReadonlySet<unknown> = new Set(pages.map(({ name }) => name));
  const links = pages.map(({ path }) => path);
  if (introspection && withoutToken !== 'refused') links.push(schemaPath);
  void app.register(fastifyStatic, {
    root: directory,
    prefix: '/pages/',
    // Only assets: no second URL for an index.html, and none for the files of the build itself.
    allowedPath: (path, _root, { routeOptions }) =>
      pagePaths.has(routeOptions.url) || names.has(/^\/([\w-]+)\/assets\//.exec(path)?.[1]),
    index: false,
    preCompressed: true,
    cacheControl: false,
    // Both depend on size and time of a file only, which can be equal in the packages of two versions.
    etag: false,
    lastModified: false,
    setHeaders(reply, path) {
      // The route of a page has set its headers.
      if (path.replace(/\.(?:br|gz)$/, '').endsWith('.html')) return;
      reply.setHeader('cache-control', immutable);
      // The policy of a web worker is that of its file.
      for (const [name, value] of cspHeaders('strict')) reply.setHeader(name, value);
    },
  });
  for (const page of pages) {
    app.get(page.path, (request, reply) => {
      // The addresses in the page are relative to the path without a slash at its end.
      const [path = '', search] = request.url.split('?', 2);
      if (page.path !== '/' && path.endsWith('/')) {
        return reply.redirect(`..${page.path}${search === undefined ? '' : `?${search}`}`);
      }
      // The script of the page shows these.
      void reply.headers({ 'x-pages': links.join(' '), 'x-project': encodeURIComponent(projectName) });
      if (options.isReloadable) void reply.header('x-schema-id', api.current.id);
      void reply.header('x-without-token', withoutToken);
      return sendPage(page, { directory, links, projectName, reply });
    });
  }
  if (pages.length > 0) {
    app.get(spacesPath, async ({ identity }, reply) => {
      const { spaces, pipeline } = api.current;
      const { isReadOnly } = options;
      if (!isReadOnly && identity.permissions.has('cluster:manage')) void reply.header('x-can-manage', '1');
      if (seesOperations(identity)) void reply.header('x-sees-operations', '1');
      const { permissions } = createRuledIdentities(spaces)(identity);
      return describeSpaces({ spaces, schema: pipeline.schema, isReadOnly }, permissions);
    });
  }
  if (introspection) {
    app.get(schemaPath, async (_request, reply) => {
      void reply.type('text/plain; charset=utf-8');
      return api.current.printSchema();
    });
  }
}

interface PageRequest {
  readonly directory: string;
  /** The paths of all pages that are served. */
  readonly links: readonly string[];
  readonly projectName: string;
  readonly reply: FastifyReply;
}

async function sendPage(
  page: Page,
  { directory, links, projectName, reply }: PageRequest,
): Promise<FastifyReply> {
  const file = join(page.name, 'index.html');
  if (await isFile(join(directory, file))) {
    const scriptHash = pageScriptHashOf(page.name);
    void reply.headers(Object.fromEntries(cspHeaders(page.policy, { scriptHash })));
    // Caches must revalidate it, because it has the names of the assets.
    return reply.header('cache-control', 'no-cache').sendFile(file);
  }
  void reply.header('vary', 'accept');
  if (page.path === '/' && reply.request.headers.accept?.includes('text/html') !== true) {
    return reply.type('text/plain; charset=utf-8').send(summaryOf(projectName, links));
  }
  return reply
    .code(503)
    .headers(Object.fromEntries(cspHeaders('strict', { styleHash })))
    .type('text/html; charset=utf-8')
    .send(renderPageNotBuilt(page, links));
}

/** The response of `/` to programs while the console is not built. */
function summaryOf(projectName: string, links: readonly string[]): string {
  const optional = new Set<string>([schemaPath, ...knownPages.map(({ path }) => path)]);
  const lines = knownPaths
    .filter(([path]) => !optional.has(path) || links.includes(path))
    .map(([path, what]) => `${path.padEnd(16)} ${what}\n`);
  return `${projectName}\n\n${lines.join('')}`;
}

async function isFile(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isFile(),
    () => false,
  );
}

const style =
  ':root{color-scheme:light dark}body{font:1rem/1.5 system-ui,sans-serif;max-width:40rem;margin:4rem auto;padding:0 1rem}code{font-size:.9em}';
const styleHash = createHash('sha256').update(style).digest('base64');

function renderPageNotBuilt({ title, alternative }: Page, links: readonly string[]): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}: not built yet</title>
<style>${style}</style>
</head>
<body>
<h1>${title} has not been built</h1>
<p>The gateway works; only this page is missing. The installation builds it, unless scripts or
development dependencies were disabled, or a download failed.</p>
<p>Install the package again. In a clone, build the page and see errors: <code>npm run pages</code>. The gateway needs no restart.</p>
<ul>
${alternative === null || !links.includes(alternative) ? '' : `<li><a href=".${alternative}">${alternative}</a> is similar</li>\n`}<li><code>/graphql</code> serves operations: POST, GET, WebSocket</li>
${links.includes('/schema.graphql') ? '<li><a href="./schema.graphql">/schema.graphql</a> is the schema</li>\n' : ''}<li><a href="./readyz">/readyz</a> reports whether there is a writable leader</li>
</ul>
</body>
</html>
`;
}

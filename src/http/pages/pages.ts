import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import fastifyStatic from '@fastify/static';
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { TokenlessAccess } from '../../auth/identity.js';
import type { SignInClient } from '../../auth/sign-in-client.js';
import { memoize } from '../../base/memoize.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { allowCompression } from '../compression.js';
import { buildPageSecurityHeaders, type CspPolicy } from '../security-headers.js';
import { canListOperations } from '../expensive-operations-route.js';
import { type ConsoleTasks, seesTasks } from '../tasks-route.js';
import type { PageName } from './page-names.js';
import { hashPageScript } from './page-script.js';
import type { RefusedSaveOptions } from './refused-save.js';
import { SpaceDescriptions } from './space-descriptions.js';

/** A browser UI, built by `npm run pages`. */
interface Page {
  /** The name of the page's folder, both on disk and under the URL `/pages/`. */
  readonly name: PageName;
  readonly path: string;
  readonly title: string;
  readonly policy: CspPolicy;
  /** The path of a similar page to suggest while this page is not built; null if there is none. */
  readonly alternative: string | null;
}

interface PagesOptions extends RefusedSaveOptions {
  /** The pages that are served. */
  readonly pages: readonly PageName[];
  /** How the gateway treats a request without a token. */
  readonly getTokenlessAccess: () => TokenlessAccess;
  readonly signInClient: SignInClient | null;
  /** The directory of built pages. A page that is built later is served from then on. */
  readonly directory: string;
  /** True if clients may read the schema. */
  readonly introspection: boolean;
  readonly projectName: string;
  readonly api: ServedApi;
  /** True if saving a file of the project changes the schema: open pages then poll the header `x-schema-id`. */
  readonly isReloadable: boolean;
  /** True if the pages must offer no mutation. */
  readonly isReadOnly: boolean;
  readonly taskRunner?: ConsoleTasks;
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
/** The path that describes the spaces that a client may use. Pages need it even if introspection is off. */
export const spaceDescriptionsPath = '/spaces.json';

const knownEndpoints = [
  { path: '/graphql', description: 'GraphQL: POST, GET, WebSocket' },
  { path: schemaPath, description: 'its schema' },
  { path: '/', description: 'the console' },
  { path: '/graphiql', description: 'GraphiQL' },
  { path: '/playground', description: 'GraphQL Playground' },
  { path: '/livez', description: 'health: this process responds' },
  { path: '/readyz', description: 'health: there is a writable leader' },
];
const pathColumnWidth = 16;

/** Assets may be cached for a year, because the name of an asset changes with its content. */
const assetCacheControl = 'public, max-age=31536000, immutable';
/** Captures the name of the page in `/<name>/assets/...`. */
const assetPathPattern = /^\/([\w-]+)\/assets\//;
/** Matches the name of an HTML file, compressed or not. */
const htmlFilePattern = /\.html(?:\.br|\.gz)?$/;

/** Adds the routes of the browser UIs (pages), of their assets, and of the API descriptions that they load. */
export function addPages(app: FastifyInstance, options: PagesOptions): void {
  void app.register(async (scope) => {
    // Errors must not be cached: a file that is missing during a rolling upgrade exists afterwards.
    scope.addHook('onRequest', async (_request, reply) => {
      reply.raw.setHeader('cache-control', 'no-store');
    });

    const pages = knownPages.filter(({ name }) => options.pages.includes(name));
    addStaticFiles(scope, pages, options.directory);
    addPageRoutes(scope, pages, options);
    if (pages.length > 0) addSpaceDescriptionsRoute(scope, options);
    if (options.introspection) addSchemaRoute(scope, options.api);
  });
}

/** Serves the files under `/pages/<name>/assets/`, and provides `reply.sendFile` to the routes of the pages. */
function addStaticFiles(app: FastifyInstance, pages: readonly Page[], directory: string): void {
  void app.register(fastifyStatic, {
    root: directory,
    prefix: '/pages/',
    allowedPath(filePath, _root, { routeOptions }) {
      const isSentByPageRoute = pages.some(({ path }) => path === routeOptions.url);
      if (isSentByPageRoute) return true;

      // `/pages/` serves only assets: neither an index.html under a second URL, nor internal files of the build.
      const pageName = assetPathPattern.exec(filePath)?.[1];
      return pages.some(({ name }) => name === pageName);
    },
    index: false,
    preCompressed: true,
    cacheControl: false,
    // ETag and Last-Modified depend only on the size and time of a file, which can be equal in two released versions.
    etag: false,
    lastModified: false,
    setHeaders(reply, filePath) {
      // The route of a page sets the headers of its HTML.
      if (basename(filePath).startsWith('index.html')) return;

      // The name of a page of the manual does not change with its content.
      if (!htmlFilePattern.test(filePath)) void reply.header('cache-control', assetCacheControl);
      // Assets need a Content-Security-Policy too, because a web worker takes its policy from its own file.
      void reply.headers(buildPageSecurityHeaders('strict'));
    },
  });
}

function addPageRoutes(app: FastifyInstance, pages: readonly Page[], options: PagesOptions): void {
  const { directory, introspection, getTokenlessAccess, projectName, api, signInClient } = options;
  // Every page renews the token, so every page connects to the provider.
  const connectOrigins = signInClient?.origins ?? [];
  const links = pages.map(({ path }) => path);
  // A link cannot send a token, so the schema is linked only if it can be requested without a token.
  if (introspection && getTokenlessAccess() !== 'refused') links.push(schemaPath);

  for (const page of pages) {
    app.get(page.path, (request, reply) => {
      // A trailing slash would break the relative URLs in the page.
      const [path = ''] = request.url.split('?', 1);
      if (page.path !== '/' && path.endsWith('/')) {
        const queryString = request.url.slice(path.length);
        return reply.redirect(`..${page.path}${queryString}`);
      }

      // The HTML is static, so the script of the page reads its configuration from these headers.
      void reply.headers({ 'x-pages': links.join(' '), 'x-project': encodeURIComponent(projectName) });
      if (options.isReloadable) void reply.header('x-schema-id', api.current.id);
      const refusedSave = options.getRefusedSave?.();
      if (refusedSave != null) void reply.header('x-refused-save', refusedSave.id);
      void reply.header('x-without-token', getTokenlessAccess());
      if (signInClient !== null)
        void reply.header('x-sign-in', encodeURIComponent(JSON.stringify(signInClient)));
      return sendPage(page, { directory, links, projectName, connectOrigins, reply });
    });
  }
}

function addSpaceDescriptionsRoute(
  app: FastifyInstance,
  { api, isReadOnly, taskRunner }: PagesOptions,
): void {
  const getDescriptions = memoize(
    ({ spaces, pipeline }: ServedApi['current']) =>
      new SpaceDescriptions({ spaces, schema: pipeline.schema, isReadOnly }),
  );

  app.get(spaceDescriptionsPath, async ({ permissions }, reply) => {
    // These headers tell the console which administrative features to offer.
    const canManageCluster = !isReadOnly && permissions.has('cluster:manage');
    if (canManageCluster) void reply.header('x-can-manage', '1');
    if (canListOperations(permissions)) void reply.header('x-sees-operations', '1');
    if (seesTasks(permissions, taskRunner)) void reply.header('x-sees-tasks', '1');

    const json = await getDescriptions(api.current).serialize(permissions);
    void reply.type('application/json; charset=utf-8');
    return allowCompression(json);
  });
}

function addSchemaRoute(app: FastifyInstance, api: ServedApi): void {
  app.get(schemaPath, async (_request, reply) => {
    void reply.type('text/plain; charset=utf-8');
    return allowCompression(await api.current.printSchema());
  });
}

interface SendPageOptions {
  readonly directory: string;
  /** The paths to which a page may link: the served pages, and possibly the schema. */
  readonly links: readonly string[];
  readonly projectName: string;
  readonly connectOrigins: readonly string[];
  readonly reply: FastifyReply;
}

/** Sends the HTML of a page, or a substitute if the page has not been built. */
async function sendPage(
  page: Page,
  { directory, links, projectName, connectOrigins, reply }: SendPageOptions,
): Promise<FastifyReply> {
  const file = join(page.name, 'index.html');
  const isBuilt = await isFile(join(directory, file));
  if (isBuilt) {
    const scriptHash = hashPageScript(page.name);
    void reply.headers(buildPageSecurityHeaders(page.policy, { scriptHash, connectOrigins }));
    // Caches must revalidate the HTML, because it contains the names of the current assets.
    return reply.header('cache-control', 'no-cache').sendFile(file);
  }

  void reply.header('vary', 'accept');
  const acceptsHtml = reply.request.headers.accept?.includes('text/html') === true;
  if (page.path === '/' && !acceptsHtml) {
    return reply.type('text/plain; charset=utf-8').send(renderEndpointList(projectName, links));
  }
  return reply
    .code(503)
    .headers(buildPageSecurityHeaders('strict', { styleHash }))
    .type('text/html; charset=utf-8')
    .send(renderPageNotBuilt(page, links));
}

/** Returns a plain-text table of the endpoints that this gateway serves. */
function renderEndpointList(projectName: string, links: readonly string[]): string {
  const optionalPaths = new Set([schemaPath, ...knownPages.map(({ path }) => path)]);
  const servedEndpoints = knownEndpoints.filter(
    ({ path }) => !optionalPaths.has(path) || links.includes(path),
  );
  const lines = servedEndpoints.map(
    ({ path, description }) => `${path.padEnd(pathColumnWidth)} ${description}\n`,
  );
  return `${projectName}\n\n${lines.join('')}`;
}

async function isFile(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isFile(),
    () => false,
  );
}

/** The inline style of the notice that a page has not been built. */
const style =
  ':root{color-scheme:light dark}body{font:1rem/1.5 system-ui,sans-serif;max-width:40rem;margin:4rem auto;padding:0 1rem}code{font-size:.9em}';
const styleHash = createHash('sha256').update(style).digest('base64');

function renderPageNotBuilt({ title, alternative }: Page, links: readonly string[]): string {
  const hasAlternative = alternative !== null && links.includes(alternative);
  const alternativeItem = hasAlternative
    ? `<li><a href=".${alternative}">${alternative}</a> is similar</li>\n`
    : '';
  const schemaItem = links.includes(schemaPath)
    ? '<li><a href="./schema.graphql">/schema.graphql</a> is the schema</li>\n'
    : '';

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
${alternativeItem}<li><code>/graphql</code> serves operations: POST, GET, WebSocket</li>
${schemaItem}<li><a href="./readyz">/readyz</a> reports whether there is a writable leader</li>
</ul>
</body>
</html>
`;
}

import type { FastifyInstance } from 'fastify';
import type { DevelopmentTokens } from '../auth/development-tokens.js';
import type { PipelineOptions } from '../graphql/pipeline.js';
import type { ExpensiveOperations } from '../observability/expensive-operations.js';
import { areRulesReplaced } from '../graphql/replaced-rules.js';
import { createApp } from './app.js';
import { addAuthentication, addRateLimit, hasPermission } from './authentication.js';
import { addCompression } from './compression.js';
import { ConnectionLimiter } from './connection-limiter.js';
import { limitHttpConnections } from './connections.js';
import { addCors, addHostCheck } from './cross-origin.js';
import { addExportRoute, type ExportRouteOptions } from './import-export/export-route.js';
import { exportPath, importPath } from './import-export/file-requests.js';
import { addImportRoute } from './import-export/import-route.js';
import { serveGraphQL, type GraphQLRouteOptions } from './graphql-route.js';
import { addHealthRoutes } from './health.js';
import { type LocalNodeControl, addLocalNodeRoutes, localNodePaths } from './local-nodes.js';
import { addLocalTokenRoutes } from './local-tokens.js';
import { addOperationsRoute, operationsPath } from './expensive-operations-route.js';
import { addDenialsRoute, denialsPath } from './pages/denials-route.js';
import { addPages, schemaPath, spaceDescriptionsPath } from './pages/pages.js';
import type { RefusedSaveOptions } from './pages/refused-save.js';
import { addProjectRoutes, isPublicWebhook } from './project-routes/project-routes.js';
import { RequestPacer } from './request-pacer.js';
import { addSecurityHeaders } from './security-headers.js';
import type { HttpSettings } from './settings.js';
import { addTaskRoutes, type ConsoleTasks, tasksPath } from './tasks-route.js';
import { addWriteStatusRoute } from './write-status-route.js';

export const graphqlPath = '/graphql';
const streamPath = '/graphql/stream';
const authenticatedPaths = [
  graphqlPath,
  streamPath,
  schemaPath,
  spaceDescriptionsPath,
  denialsPath,
  operationsPath,
  tasksPath,
  exportPath,
  importPath,
  ...localNodePaths,
];

interface RoutesOptions
  extends
    Required<HttpSettings>,
    GraphQLRouteOptions,
    RefusedSaveOptions,
    Pick<ExportRouteOptions, 'connections' | 'isStopping' | 'isStopTimeUp'>,
    Pick<PipelineOptions, 'authenticator' | 'shards' | 'clock' | 'logger' | 'rateLimiter'> {
  readonly expensiveOperations: ExpensiveOperations;
  readonly taskRunner?: ConsoleTasks;
  /** Controls the processes of the nodes; null if this process has not started them. */
  readonly localNodes: LocalNodeControl | null;
  /** Signs tokens for local development; null or absent on any other gateway. */
  readonly developmentTokens?: DevelopmentTokens | null;
}

/** Creates the app with all HTTP routes. Hooks are added in the order in which a request passes them. */
export function createRoutes(options: RoutesOptions): FastifyInstance {
  const { api, authenticator, origins, rateLimiter, localNodes, unreadTimeoutMs } = options;
  const app = createApp({
    ...options,
    graphqlPath,
    methods: new Map([
      [graphqlPath, 'GET, POST'],
      [streamPath, 'GET, POST'],
      [exportPath, 'GET'],
      [importPath, 'POST'],
    ]),
    onRejection: (code) => api.current.pipeline.rejectRequest(code),
  });

  if (options.compression) addCompression(app);
  // HTTP connections have a separate limiter, so that they cannot use up the limit of WebSockets and event streams.
  const limiter = new ConnectionLimiter(options.maxConnectionsPerSubject);
  limitHttpConnections(app, { unreadTimeoutMs, limiter });
  const isOutdated = () => areRulesReplaced(options.shards, api.current.spaces);
  addHealthRoutes(app, {
    ...options,
    isOutdated,
    seesCluster: (request) => hasPermission(request, 'cluster:read', { authenticator, api }),
  });

  addSecurityHeaders(app);
  if (options.hostNames === 'loopback')
    addHostCheck(app, (request) => isPublicWebhook(request, api.current.routes));
  // CORS comes before the authentication, so that pages of other origins can read a 401.
  addCors(app, origins);
  addAuthentication(app, { paths: authenticatedPaths, authenticator, api });
  if (rateLimiter !== null) addRateLimit(app, { paths: [graphqlPath, streamPath], rateLimiter });

  addPages(app, {
    ...options,
    getTokenlessAccess: () => authenticator.withoutToken ?? 'unrestricted',
    directory: options.pagesDirectory,
    // A gateway that runs local nodes reloads its schema whenever a file of the project is saved.
    isReloadable: localNodes !== null,
  });
  if (options.pages.length > 0) addWriteStatusRoute(app, { shards: options.shards, isOutdated });
  if (options.pages.includes('console')) addDenialsRoute(app, options);
  if (localNodes !== null) addLocalNodeRoutes(app, localNodes, options);
  if (options.developmentTokens && options.pages.length > 0)
    addLocalTokenRoutes(app, options.developmentTokens, options);
  addOperationsRoute(app, options.expensiveOperations);
  if (options.taskRunner !== undefined) addTaskRoutes(app, options.taskRunner, origins);
  addExportRoute(app, options);
  addImportRoute(app, options);
  const pacer = new RequestPacer(options);
  app.server.on('connection', () => pacer.noteConnection());
  addProjectRoutes(app, { ...options, pacer });
  addGraphQLRoutes(app, { ...options, pacer });
  return app;
}

function addGraphQLRoutes(
  app: FastifyInstance,
  options: GraphQLRouteOptions & { readonly pacer: RequestPacer },
): void {
  app.route({
    method: ['GET', 'POST'],
    url: graphqlPath,
    onRequest: options.pacer.paceLargeBody,
    preHandler: options.pacer.pace,
    handler: (request, reply) => serveGraphQL(request, reply, options),
  });
  app.route({
    method: ['GET', 'POST'],
    url: streamPath,
    exposeHeadRoute: false,
    onRequest: options.pacer.paceLargeBody,
    handler: (request, reply) => options.streams.serve(request, reply),
  });
}

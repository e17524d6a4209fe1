import { join } from 'node:path';
import type { Limits } from '../graphql/limits/limits.js';
import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { packageRoot } from '../base/package-root.js';
import { pageNames, type PageName } from './pages/page-names.js';

export interface HttpSettings {
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  /** The deadline of an operation, from the receipt of the request. */
  readonly requestTimeoutMs: number;
  /** True if clients may read the schema. */
  readonly introspection?: boolean;
  /** True to execute operations over HTTP without Apollo Server. */
  readonly directExecution?: boolean;
  /** True to be a subgraph of Apollo Federation. */
  readonly federation?: boolean;
  /** True to compress large responses. */
  readonly compression?: boolean;
  /** The host names that requests may have. With `loopback`, pages of all servers on this machine can use the API. */
  readonly hostNames?: 'loopback' | 'any';
  /** Operations per second of each subject; 0 for no limit. */
  readonly rateLimit?: number;
  /** Open WebSockets and event streams of each subject, and apart from them HTTP connections; 0 for no limit. */
  readonly maxConnectionsPerSubject?: number;
  /** How long a client may read nothing of a response. */
  readonly unreadTimeoutMs?: number;
  /** Size of a body, and of a WebSocket message. */
  readonly maxRequestBytes?: number;
  /** How long an idle HTTP connection stays open. */
  readonly keepAliveTimeoutMs?: number;
  /** The only documents that may be executed; null for all. */
  readonly trustedManifest?: TrustedManifest | null;
  /** Browser UIs. */
  readonly pages?: readonly PageName[];
  /** The name that the pages show. */
  readonly projectName?: string;
  /** True for a cluster without the role, which refuses all mutations. */
  readonly isReadOnly?: boolean;
  /** Other origins whose pages may use the API. */
  readonly corsOrigins?: readonly string[];
  /** Limits of an operation that differ from `defaultLimits`. */
  readonly limits?: Partial<Limits>;
  /** How long a stop only reports that the gateway is not ready, so that load balancers notice. */
  readonly stopDelayMs?: number;
  /** How long a stop then waits for requests in flight. */
  readonly stopTimeoutMs?: number;
  readonly pagesDirectory?: string;
}

export const defaultSettings: Required<Omit<HttpSettings, 'host' | 'port' | 'requestTimeoutMs'>> = {
  introspection: true,
  directExecution: false,
  federation: false,
  compression: false,
  hostNames: 'loopback',
  rateLimit: 0,
  maxConnectionsPerSubject: 0,
  // As for WebSockets, which are closed when there is no pong before the next ping.
  unreadTimeoutMs: 12_000,
  maxRequestBytes: 4 * 2 ** 20,
  keepAliveTimeoutMs: 72_000,
  trustedManifest: null,
  pages: pageNames,
  projectName: 'Gateway',
  isReadOnly: false,
  corsOrigins: [],
  limits: {},
  stopDelayMs: 0,
  // Two elections, and less than process managers wait before they kill.
  stopTimeoutMs: 10_000,
  pagesDirectory: join(packageRoot, 'dist/pages'),
};

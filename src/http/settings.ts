import { join } from 'node:path';
import type { SignInClient } from '../auth/sign-in-client.js';
import type { OperationLimits } from '../graphql/limits/limits.js';
import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { packageRoot } from '../base/package-root.js';
import { pageNames, type PageName } from './pages/page-names.js';

/**
 * The settings of the HTTP server. Optional settings default to `defaultSettings`. Limits count per subject: the user
 * of a token, or the network of a client without a token.
 */
export interface HttpSettings {
  readonly host: string;
  /** The port to listen on; 0 for any free port. */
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
  /** The names that the `Host` header may have. `loopback` also lets web pages from any port of this machine use the API. */
  readonly hostNames?: 'loopback' | 'any';
  /** The number of operations that each subject may start per second; 0 for no limit. */
  readonly rateLimit?: number;
  /**
   * The number of WebSockets and event streams that each subject may have open; 0 for no limit. HTTP connections are
   * counted separately, against the same number.
   */
  readonly maxConnectionsPerSubject?: number;
  /** How long a client may read nothing of a response before its connection is closed. */
  readonly unreadTimeoutMs?: number;
  /** The maximum size of a request body, and of a WebSocket message. */
  readonly maxRequestBytes?: number;
  /** How long an idle HTTP connection stays open. */
  readonly keepAliveTimeoutMs?: number;
  /** The only GraphQL documents that may be executed; null allows every document. */
  readonly trustedManifest?: TrustedManifest | null;
  /** The browser UIs to serve. */
  readonly pages?: readonly PageName[];
  /** The client with which users sign in to the console; null if they can only paste a token. */
  readonly signInClient?: SignInClient | null;
  /** The name that the pages show. */
  readonly projectName?: string;
  /** True in select-only mode, in which all mutations are refused. */
  readonly isReadOnly?: boolean;
  /** Other origins whose pages may use the API. */
  readonly corsOrigins?: readonly string[];
  /** The addresses and networks of proxies whose `X-Forwarded-For` is believed. */
  readonly trustedProxies?: readonly string[];
  /** Limits of an operation that differ from `defaultLimits`. */
  readonly limits?: Partial<OperationLimits>;
  /** How long a shutdown only reports that the gateway is not ready, so that load balancers notice. */
  readonly stopDelayMs?: number;
  /** How long a shutdown waits for requests in flight, after `stopDelayMs`. */
  readonly stopTimeoutMs?: number;
  /** The directory with the built browser UIs. */
  readonly pagesDirectory?: string;
}

/** The time between two pings of a WebSocket or an event stream. Proxies close silent connections after 30 s or more. */
export const pingIntervalMs = 12_000;

export const defaultSettings: Required<Omit<HttpSettings, 'host' | 'port' | 'requestTimeoutMs'>> = {
  introspection: true,
  directExecution: false,
  federation: false,
  compression: false,
  hostNames: 'loopback',
  rateLimit: 0,
  maxConnectionsPerSubject: 0,
  // As for WebSockets, which are closed when there is no pong before the next ping.
  unreadTimeoutMs: pingIntervalMs,
  maxRequestBytes: 4 * 2 ** 20,
  keepAliveTimeoutMs: 72_000,
  trustedManifest: null,
  pages: pageNames,
  signInClient: null,
  projectName: 'Gateway',
  isReadOnly: false,
  corsOrigins: [],
  trustedProxies: [],
  limits: {},
  stopDelayMs: 0,
  // Enough for two leader elections, and shorter than the time that process managers wait before they kill a process.
  stopTimeoutMs: 10_000,
  pagesDirectory: join(packageRoot, 'dist/pages'),
};

/* The public module `employee-gateway/client`. It runs in browsers and in Node.js, and imports no library. */

export { createFetch, type FetchOptions } from './http/fetch.js';
export { createIdempotencyKey } from './operation.js';
export type { GatewayError } from './results.js';
export { createSocket, type SocketClientSettings } from './socket/socket.js';
export { createSocketOptions, type SocketOptions, type SocketSettings } from './socket/socket-options.js';
export type { GetToken } from './tokens.js';

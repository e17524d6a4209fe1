/** The used part of tarantool-driver 3.1.0, which has no types. Its README.md describes the options. */
declare module 'tarantool-driver' {
  import type { EventEmitter } from 'node:events';

  namespace TarantoolConnection {
    interface Options {
      readonly username: string;
      readonly password: string;
      readonly lazyConnect: boolean;
      readonly retryStrategy: null;
      readonly enableOfflineQueue: boolean;
      readonly reserveHosts: readonly string[];
      readonly nonWritableHostPolicy: null;
    }

    interface DriverSocket {
      readonly writable: boolean;
      write(request: Buffer): void;
    }

    /** Undocumented: creates the socket (lib/connector.js). */
    interface Connector {
      connect(callback: (error: Error | null, socket: DriverSocket & EventEmitter) => void): void;
      disconnect(): void;
    }
  }

  class TarantoolConnection extends EventEmitter {
    constructor(options: TarantoolConnection.Options);
    connector: TarantoolConnection.Connector;
    /** Resolves after the login; rejects if the socket closes before. */
    connect(): Promise<void>;
    ping(): Promise<boolean>;
    /** Only for benchmarks: resolves with the result of IPROTO_CALL_16, an array of tuples. */
    call<Result = unknown>(fn: string, ...args: readonly unknown[]): Promise<Result>;
  }

  export = TarantoolConnection;
}

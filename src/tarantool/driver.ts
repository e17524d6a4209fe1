import TarantoolConnection from 'tarantool-driver';
import type { FramedSocket } from './framed-socket.js';

interface LoginFailure {
  /** Has the message of Tarantool. */
  readonly error: Error;
  /** The error number of Tarantool; null if the driver itself failed. */
  readonly errorNumber: number | null;
}

/** The parts of the driver that are used: login and ping. */
export interface Driver {
  /** The reply shows that the node is alive. */
  ping(): void;
}

/**
 * Logs in over `socket`. A driver serves one connection. Its reconnection, offline queue, reserve hosts and retries are off: the
 * layers above own these.
 */
export function openDriver(
  socket: FramedSocket,
  options: {
    user: string;
    /** If it is empty, the user is guest. */
    password: string;
    onReady: () => void;
    /** The connection must be closed then. */
    onLoginFailed: (failure: LoginFailure) => void;
  },
): Driver {
  const connection = new TarantoolConnection({
    username: options.user,
    password: options.password,
    lazyConnect: true,
    retryStrategy: null,
    enableOfflineQueue: false,
    reserveHosts: [],
    nonWritableHostPolicy: null,
  });
  connection.connector = {
    connect: (callback) => callback(null, socket),
    disconnect: () =>
      socket.destroy({ code: 'CONNECTION_LOST', message: 'The driver closed the connection' }),
  };
  // The only error it emits is a failed login, because the socket does not emit errors.
  connection.on('error', (error: Error) => {
    options.onLoginFailed({ error, errorNumber: socket.driverErrorNumber });
  });
  connection.connect().then(options.onReady, ignore);
  return {
    ping: () => void connection.ping().then(ignore, ignore),
  };
}

/** The socket reports the end of the connection. */
function ignore(): void {}

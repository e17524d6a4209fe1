import TarantoolConnection from 'tarantool-driver';
import type { FramedSocket } from './framed-socket.js';

interface LoginFailure {
  /** The error of the driver, with the message that Tarantool has sent. */
  readonly error: Error;
  /** The error number of Tarantool; null if the driver itself failed. */
  readonly errorNumber: number | null;
}

/** The package tarantool-driver, which the gateway uses only for the login and for pings. */
export interface Driver {
  /** Sends a ping and ignores the result: the caller watches whether the socket receives any bytes. */
  ping(): void;
}

/**
 * Logs in over `socket`. A driver serves one connection. Its reconnection, offline queue, reserve hosts and retries are off: the
 * gateway has its own reconnection and retries, and attempts must not multiply.
 */
export function openDriver(
  socket: FramedSocket,
  options: {
    user: string;
    /** With an empty password, the driver connects as the user `guest`. */
    password: string;
    /** Called after a successful login. */
    onReady: () => void;
    /** Called if the login fails. The callback must close the socket. */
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

  // An undocumented hook makes the driver use the given socket instead of opening one.
  connection.connector = {
    connect: (callback) => callback(null, socket),
    disconnect: () =>
      socket.destroy({ code: 'CONNECTION_LOST', message: 'The driver closed the connection' }),
  };

  // The only error that the driver emits is a failed login, because the socket does not emit errors.
  connection.on('error', (error: Error) => {
    options.onLoginFailed({ error, errorNumber: socket.driverErrorNumber });
  });
  connection.connect().then(options.onReady, ignore);
  return {
    ping: () => void connection.ping().then(ignore, ignore),
  };
}

/** Discards a result of the driver. Failures are reported elsewhere: by the socket, or by the `error` event. */
function ignore(): void {}

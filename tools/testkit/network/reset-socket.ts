import type { Socket } from 'node:net';

/**
 * Ends a connection with a reset, as the exit of a process does. If its own side is closed already, it is only closed: libuv
 * refuses to reset it, and Node then leaks the handle.
 */
export function resetSocket(socket: Socket): void {
  if (socket.destroyed) return;
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

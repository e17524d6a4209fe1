/* Reads the event that replicaset/load_progress.lua broadcasts while a node loads or copies its data, and accepts no login. */

import { connect } from 'node:net';
import { z } from 'zod';
import type { Address } from '../base/address.js';
import { checkDecodedSize } from './decoded-size.js';
import { readHeader } from './frame-header.js';
import { FrameSplitter } from './frames.js';
import { decodeReply, encodePlainRequest, packer, type PlainRequest } from './iproto.js';
import { markers } from './msgpack-markers.js';

/** What a process has used since its start. */
export interface ProcessUsage {
  /** The peak of the resident memory. */
  readonly memoryBytes: number;
  /** The bytes read from files and sockets, and written to disks. */
  readonly ioBytes: number;
}

const usageSchema = z.object({ memoryBytes: z.number(), ioBytes: z.number() });

/** A loading node handles requests only between batches of rows. */
const replyTimeoutMs = 3_000;
/** The reply has only two numbers. */
const maxFrameLength = 1_024;

const eventKey = 0x57;
const request: PlainRequest = {
  name: 'WATCH_ONCE',
  type: 0x4d,
  body: Buffer.concat([Buffer.of(markers.fixmap + 1, eventKey), packer.pack('replicaset.loading')]),
};

/** Resolves to null if the node is not loading, does not reply, or has no such event, as on Tarantool 2.6. */
export async function pollLoadingNode({ host, port }: Address): Promise<ProcessUsage | null> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(replyTimeoutMs) });
  const splitter = new FrameSplitter({ maxFrameLength });
  const pieces: Buffer[] = [];
  socket.write(encodePlainRequest(1, request));
  try {
    // Leaving the loop closes the socket.
    for await (const chunk of socket) {
      pieces.push(...splitter.push(chunk));
      // The first piece is the greeting.
      const frame = pieces[1];
      if (frame === undefined) continue;

      checkDecodedSize(frame);
      const reply = decodeReply(frame, readHeader(frame));
      return reply.kind === 'result' ? usageSchema.parse(reply.value) : null;
    }
  } catch {
    // The status polls explain why a node is unreachable.
  }
  return null;
}

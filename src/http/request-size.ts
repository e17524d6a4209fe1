import type { FastifyRequest } from 'fastify';

/** The objects of Node.js and Fastify for one request and its connection. */
const requestOverheadBytes = 10_000;
/** An empty object and the reference to it. Other values need less. */
const valueOverheadBytes = 64;
/** One character beyond Latin-1 makes V8 store the whole string with two bytes for each character. */
const bytesPerCharacter = 2;

/** Returns an upper estimate of the heap that a request holds. Parsed JSON can take twenty times as much as its text. */
export function estimateHeapBytes({
  url,
  headers,
  body,
}: Pick<FastifyRequest, 'url' | 'headers' | 'body'>): number {
  let bytes = requestOverheadBytes;
  // A body can be nested too deeply for a recursion.
  const unvisited: unknown[] = [url, headers, body];
  while (unvisited.length > 0) {
    const value = unvisited.pop();
    bytes += valueOverheadBytes;
    if (typeof value === 'string') bytes += bytesPerCharacter * value.length;
    else if (Array.isArray(value)) for (const item of value) unvisited.push(item);
    else if (typeof value === 'object' && value !== null)
      for (const [key, item] of Object.entries(value)) unvisited.push(key, item);
  }
  return bytes;
}

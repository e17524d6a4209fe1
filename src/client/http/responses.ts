/* Copies of a response whose body the client has consumed, or passes on part by part. */

/**
 * Returns a response with another body, and with the properties of the original. `clone()` is no alternative: with node-fetch, it
 * stalls until both bodies are read, and some versions of Node.js cancel the original body when the clone is collected.
 */
export function copyResponse(original: Response, body: ArrayBuffer | ReadableStream | null): Response {
  const { status, statusText, headers } = original;
  // The constructor refuses the status of an opaque response, which has no body.
  if (status === 0) return original;
  return copyProperties(original, new Response(body, { status, statusText, headers }));
}

/** Gives `copy` and its clones what the constructor does not take, and what an application's own `fetch` has added. */
function copyProperties(original: Response, copy: Response): Response {
  const addedNames = listPropertyNames(original).filter((name) => !(name in copy));
  for (const name of ['url', 'redirected', 'type', ...addedNames]) {
    // A getter of a subclass may need the private fields of the original.
    const get = (): unknown => Reflect.get(original, name);
    const set = (value: unknown): void => void Reflect.set(original, name, value);
    const enumerable = Object.prototype.propertyIsEnumerable.call(original, name);
    Object.defineProperty(copy, name, { get, set, enumerable, configurable: true });
  }
  const cloneNatively = copy.clone.bind(copy);
  const clone = (): Response => copyProperties(original, cloneNatively());
  return Object.defineProperty(copy, 'clone', { value: clone, writable: true, configurable: true });
}

/** Includes the names of all subclasses of `Response`. */
function listPropertyNames(object: object | null): (string | symbol)[] {
  if (object === null || object === Response.prototype) return [];
  return [...Reflect.ownKeys(object), ...listPropertyNames(Reflect.getPrototypeOf(object))];
}

/** Returns a stream that also has readers with `mode: 'byob'`, like the body of the global `fetch`. */
export function toByteStream(stream: ReadableStream<Uint8Array>): ReadableStream<Uint8Array> {
  // Safari has no byte streams.
  if (!('ReadableByteStreamController' in globalThis)) return stream;

  const reader = stream.getReader();
  return new ReadableStream({
    type: 'bytes',
    async pull(controller) {
      let chunk = await reader.read();
      // A byte stream refuses an empty chunk.
      while (chunk.value?.byteLength === 0) chunk = await reader.read();
      // `enqueue` detaches the buffer, which other chunks can share, so it gets a copy.
      if (!chunk.done) return controller.enqueue(new Uint8Array(chunk.value));

      controller.close();
      controller.byobRequest?.respond(0);
    },
    cancel: (reason) => reader.cancel(reason),
  });
}

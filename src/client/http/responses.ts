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

/** True for the body of the global `fetch`, except in Safari. Any other stream can have chunks of any type. */
export function isByteStream(stream: ReadableStream): boolean {
  try {
    stream.getReader({ mode: 'byob' }).releaseLock();
    return true;
  } catch {
    return false;
  }
}

/** Returns a stream that also has readers with `mode: 'byob'`. The chunks must come from a byte stream: none is empty or shared. */
export function toByteStream(stream: ReadableStream<Uint8Array<ArrayBuffer>>): ReadableStream<Uint8Array> {
  const reader = stream.getReader();
  return new ReadableStream({
    type: 'bytes',
    async pull(controller) {
      const chunk = await reader.read();
      if (!chunk.done) return controller.enqueue(chunk.value);

      controller.close();
      controller.byobRequest?.respond(0);
    },
    cancel: (reason) => reader.cancel(reason),
  });
}

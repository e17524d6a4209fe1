import { isObject, type JsonObject, tryParseJson } from '../json.js';

/** Paths of the gateway whose requests can look like GraphQL, but do not have a GraphQL result as their response. */
const otherPaths = /\/(routes|import|export)\/|\/graphql\/stream\/?$/;

const streamPath = /\/graphql\/stream\/?$/;

/** Lets a relative URL be parsed outside a page. Nothing is sent there. */
const placeholderBase = 'http://relative.invalid';

type FetchArguments = Parameters<typeof fetch>;

/** What differs between the attempts of a GraphQL request. */
export interface OutgoingRequest {
  /** Replaces the original body, unless it is null. */
  readonly body: JsonObject | null;
  readonly authorization: string | null;
  readonly addedHeaders: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

/** The arguments of one call of `fetch`. They keep their form, because libraries such as node-fetch know no global `Request`. */
export class FetchRequest {
  readonly #input: FetchArguments[0];
  readonly #init: RequestInit;
  readonly #parsed: Request;

  constructor(...[input, init]: FetchArguments) {
    this.#input = input;
    this.#init = { ...init };
    const target = input instanceof Request ? input : new URL(input, placeholderBase);
    this.#parsed = new Request(target, init);
  }

  get headers(): Headers {
    return this.#parsed.headers;
  }

  /** True unless the method is one that only reads. */
  get canWrite(): boolean {
    return !['GET', 'HEAD', 'OPTIONS'].includes(this.#parsed.method);
  }

  get isForEventStream(): boolean {
    const { pathname } = new URL(this.#parsed.url);
    const acceptsOnlyStream = this.headers.get('accept') === 'text/event-stream';
    return streamPath.test(pathname) || (acceptsOnlyStream && pathname.endsWith('/graphql'));
  }

  get isPost(): boolean {
    return this.#parsed.method === 'POST';
  }

  /** The caller's own signal. In Node.js, the signal of a copied `Request` stops working when the copy is collected. */
  get signal(): AbortSignal | null {
    if (this.#init.signal !== undefined) return this.#init.signal;
    return this.#input instanceof Request ? this.#input.signal : null;
  }

  /** Resolves to the parameters of a GraphQL request, or to null for any other request. */
  async readOperation(): Promise<JsonObject | null> {
    const { pathname } = new URL(this.#parsed.url);
    if (otherPaths.test(pathname) && !pathname.endsWith('/graphql')) return null;
    return this.readParameters();
  }

  /** Resolves to the parameters of GraphQL that the request has, whatever its path, or to null. */
  async readParameters(): Promise<JsonObject | null> {
    const { searchParams } = new URL(this.#parsed.url);
    const { body } = this.#init;
    let parameters: unknown;
    if (this.#parsed.method === 'GET') parameters = Object.fromEntries(searchParams);
    if (this.isPost)
      parameters = tryParseJson(typeof body === 'string' ? body : await this.#parsed.clone().text());
    return isObject(parameters) && ('query' in parameters || 'extensions' in parameters) ? parameters : null;
  }

  /** Returns the arguments for one attempt of a GraphQL request. */
  withOperation(
    operation: JsonObject,
    { authorization, addedHeaders, signal }: OutgoingRequest,
  ): FetchArguments {
    const headers = buildHeaders(this.headers, authorization);
    headers.delete('content-length');
    for (const [name, value] of Object.entries(addedHeaders)) headers.set(name, value);
    const body = this.isPost ? JSON.stringify(operation) : null;
    return [this.#input, { ...this.#init, headers, body, signal }];
  }

  /** Returns the arguments for one attempt of any other request. */
  withToken(authorization: string | null): FetchArguments {
    if (this.#input instanceof Request)
      return [
        this.#parsed.clone(),
        { headers: buildHeaders(this.headers, authorization), signal: this.signal },
      ];

    // Not the parsed headers: a form gets a new boundary each time it is sent.
    const init = { ...this.#init, headers: buildHeaders(this.#init.headers, authorization) };
    if (isStream(init.body)) init.body = this.#parsed.clone().body;
    return [this.#input, init];
  }
}

function isStream(body: unknown): boolean {
  return isObject(body) && ('getReader' in body || Symbol.asyncIterator in body);
}

function buildHeaders(given: RequestInit['headers'], authorization: string | null): Headers {
  const headers = new Headers(given);
  if (authorization !== null) headers.set('authorization', authorization);
  return headers;
}

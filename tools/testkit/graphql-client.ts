import { type Client, createClient } from 'graphql-ws';
import { Agent, request } from 'undici';
import { WebSocket } from 'ws';

/** An error as a client sees it. */
interface GraphQLProblem {
  readonly code: string;
  readonly message: string;
  readonly extensions: Readonly<Record<string, unknown>>;
}

/**
 * The result of a request.
 *
 * | kind | meaning |
 * | --- | --- |
 * | `data` | a response without errors |
 * | `refused` | a response with errors; `code` is that of the first |
 * | `unanswered` | no response of a gateway: the connection broke, or the request was aborted |
 */
export type GraphQLResult =
  | { readonly kind: 'data'; readonly data: Readonly<Record<string, unknown>> }
  | { readonly kind: 'refused'; readonly code: string; readonly problems: readonly GraphQLProblem[] }
  | { readonly kind: 'unanswered'; readonly problem: string };

/** One operation; `signal` aborts it. */
interface GraphQLRequest {
  readonly query: string;
  readonly variables?: Readonly<Record<string, unknown>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** Callbacks of a subscription. `onEvent` gets the value of its only field. */
interface SubscriptionSink {
  readonly onEvent: (value: unknown) => void;
  /** Called once, when the subscription has ended; null if it was completed. */
  readonly onEnd: (problem: string | null) => void;
}

/** A client of one gateway, like that of a front end: HTTP with keep-alive, and a WebSocket for each subscription. */
export class GraphQLClient {
  readonly #url: string;
  readonly #socketUrl: string;
  readonly #sockets = new Set<Client>();
  /** `fetch` would need several times the CPU time for each request. */
  readonly #dispatcher = new Agent();

  /** `url` is that of the gateway, such as `http://127.0.0.1:4000`. */
  constructor(url: string) {
    this.#url = `${url}/graphql`;
    this.#socketUrl = this.#url.replace(/^http/, 'ws');
  }

  /** Sends a request without retries. Never rejects. */
  async ask({ query, variables, headers, signal }: GraphQLRequest): Promise<GraphQLResult> {
    try {
      const response = await request(this.#url, {
        dispatcher: this.#dispatcher,
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: JSON.stringify({ query, variables }),
        ...(signal && { signal }),
      });
      return parseResult(await response.body.text());
    } catch (error) {
      return { kind: 'unanswered', problem: describe(error) };
    }
  }

  /** Subscribes over a separate WebSocket, which does not reconnect. Returns a function that ends the subscription. */
  subscribe(query: string, { onEvent, onEnd }: SubscriptionSink): () => Promise<void> {
    const socket = createClient({ url: this.#socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
    this.#sockets.add(socket);
    const end = async (): Promise<void> => {
      this.#sockets.delete(socket);
      await socket.dispose();
    };
    let hasEnded = false;
    const reportEnd = (problem: string | null): void => {
      if (!hasEnded) onEnd(problem);
      hasEnded = true;
      void end();
    };
    socket.subscribe(
      { query },
      {
        next: ({ data, errors }) => {
          if (errors === undefined) onEvent(Object.values(data ?? {})[0]);
          else reportEnd(errors.map(({ message }) => message).join('; '));
        },
        error: (error) => reportEnd(describe(error)),
        complete: () => reportEnd(null),
      },
    );
    return end;
  }

  /** Ends every subscription. */
  async stop(): Promise<void> {
    for (const socket of this.#sockets) await socket.dispose();
    this.#sockets.clear();
  }
}

/** @throws SyntaxError or TypeError if it is no GraphQL response */
function parseResult(text: string): GraphQLResult {
  const body: unknown = JSON.parse(text);
  const { data, errors } = asMap(body);
  if (Array.isArray(errors) && errors.length > 0) {
    const problems = errors.map(parseProblem);
    return { kind: 'refused', code: problems[0]?.code ?? '', problems };
  }
  if (typeof data !== 'object' || data === null)
    throw new TypeError(`Not a GraphQL response: ${text.slice(0, 200)}`);
  return { kind: 'data', data: asMap(data) };
}

function parseProblem(error: unknown): GraphQLProblem {
  const { message, extensions } = asMap(error);
  const details = asMap(extensions);
  return { code: String(details['code']), message: String(message), extensions: details };
}

const asMap = (value: unknown): Readonly<Record<string, unknown>> => ({ ...Object(value) });

function describe(error: unknown): string {
  if (!(error instanceof Error)) return JSON.stringify(error);
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message;
}

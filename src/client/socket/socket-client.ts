export interface Sink {
  next(result: unknown): void;
  error(error: unknown): void;
  complete(): void;
}

/** The methods of a graphql-ws client that begin an operation. */
export interface SocketClient {
  subscribe(request: { readonly query: string }, sink: Sink): () => void;
  iterate(request: { readonly query: string }): AsyncIterableIterator<unknown>;
}

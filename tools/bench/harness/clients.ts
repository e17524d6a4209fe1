/** What a GraphQL client adds to a request. */
export interface ClientProfile {
  readonly name: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly extensions?: Readonly<Record<string, unknown>>;
}

/** Headers of fetch() in Node, which all of these clients use. */
const fetchHeaders = {
  'content-type': 'application/json',
  'accept-language': '*',
  'sec-fetch-mode': 'cors',
  'user-agent': 'node',
  'accept-encoding': 'gzip, deflate',
};

/** The defaults of the clients for POST requests. */
export const clients: readonly ClientProfile[] = [
  {
    name: 'Apollo Client 4',
    headers: { accept: 'application/graphql-response+json,application/json;q=0.9', ...fetchHeaders },
    extensions: { clientLibrary: { name: '@apollo/client', version: '4.3.12' } },
  },
  {
    name: 'urql 6',
    headers: {
      accept:
        'application/graphql-response+json, application/graphql+json, application/json, text/event-stream, multipart/mixed',
      ...fetchHeaders,
    },
  },
  {
    name: 'graphql-request 7',
    headers: { accept: 'application/graphql-response+json,application/json', ...fetchHeaders },
  },
  { name: 'fetch', headers: { accept: '*/*', ...fetchHeaders } },
];

/** A request body as this client sends it. */
export const bodyOf = (body: string, { extensions }: ClientProfile): string =>
  extensions === undefined ? body : `${body.slice(0, -1)},"extensions":${JSON.stringify(extensions)}}`;

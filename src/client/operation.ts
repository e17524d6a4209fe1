import { isObject, type JsonObject } from './json.js';

/** A persisted query is `unknown` if the request has only its hash. */
export type OperationKind = 'query' | 'mutation' | 'subscription' | 'unknown';

/** Returns a random idempotency key. Unlike `crypto.randomUUID()`, this also works on a page without HTTPS. */
export function createIdempotencyKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

export function getExtensions({ extensions }: JsonObject): JsonObject {
  return isObject(extensions) ? extensions : {};
}

/** Returns a copy of a GraphQL request with further extensions. */
export function addExtensions(request: JsonObject, added: JsonObject): JsonObject {
  return { ...request, extensions: { ...getExtensions(request), ...added } };
}

/** Returns the kind of the operation that a GraphQL request selects. */
export function findOperationKind({ query, operationName }: JsonObject): OperationKind {
  if (typeof query !== 'string') return 'unknown';
  const isNamed = typeof operationName === 'string' && operationName !== '';
  for (const [keyword = 'query', name] of listDefinitionHeads(query)) {
    if (isNamed && name !== operationName) continue;
    if (keyword === 'query' || keyword === 'mutation' || keyword === 'subscription') return keyword;
  }
  return 'unknown';
}

/** True for a mutation, and for a query whose document has no `@live`. */
export function hasOneResult(request: JsonObject): boolean {
  const kind = findOperationKind(request);
  if (kind !== 'query') return kind === 'mutation';
  return !/@\s*live\b/.test(String(request['query']));
}

/** Matches a block string, a string, a comment, a name or a bracket. */
const lexicalToken = /"""(?:\\"""|[^])*?"""|"(?:\\.|[^"\\])*"|#[^\n\r]*|@?\w+|[{}()]/g;

/** Yields the names before the selection set of each definition, such as `['mutation', 'Hire']`. Spares pages a GraphQL parser. */
function* listDefinitionHeads(document: string): Generator<readonly string[]> {
  let names: string[] = [];
  let depth = 0;
  for (const [token] of document.matchAll(lexicalToken)) {
    if (token === '{' && depth === 0) {
      yield names;
      names = [];
    }
    if (token === '{' || token === '(') depth += 1;
    else if (token === '}' || token === ')') depth -= 1;
    else if (depth === 0 && /^\w/.test(token)) names.push(token);
  }
}

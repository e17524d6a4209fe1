/* Turns the texts of a tab into a request. Playground itself ignores a text that it cannot parse. */

import { type OperationDefinitionNode, parse } from 'graphql';
import { isObject, parseJson } from '../../src/base/json.js';
import { quoteForShell } from '../../src/base/shell-words.js';
import { decideDelivery, type Delivery, type EditorRequest, listOperations } from '../editor-operation.js';

export interface TabTexts {
  readonly endpoint: string;
  readonly query: string;
  readonly variables?: string;
  readonly headers?: string;
}

/** Selects one of several operations, by its name or by the position of the cursor. */
export interface OperationChoice {
  readonly operationName?: string;
  readonly position?: number;
}

export interface TabRequest extends EditorRequest {
  readonly delivery: Delivery;
}

export const headersAdvice = 'HTTP headers must be JSON, such as { "Authorization": "Bearer <token>" }';
const variablesAdvice = 'Query variables must be JSON, such as { "id": 1 }';

/** Returns the request of a tab. Throws if the query, the variables or the headers are invalid. */
export function parseRequest(tab: TabTexts, choice: OperationChoice): TabRequest {
  const { endpoint, query } = tab;
  const operation = chooseOperation(listOperations(parse(query)), choice);
  const variables = parseOptionalJson(tab.variables);
  if (!isObject(variables)) throw new Error(variablesAdvice);
  const headers = parseHeaders(tab.headers);
  if (headers === null) throw new Error(headersAdvice);

  const operationName = operation?.name?.value ?? null;
  return {
    endpoint,
    headers,
    body: { query, variables, operationName },
    delivery: decideDelivery(operation),
  };
}

function chooseOperation(
  operations: readonly OperationDefinitionNode[],
  { operationName, position }: OperationChoice,
): OperationDefinitionNode | undefined {
  if (operations.length === 1) return operations[0];
  if (position === undefined) return operations.find(({ name }) => name?.value === operationName);

  const operation = operations.find(
    ({ loc }) => loc !== undefined && loc.start <= position && position <= loc.end,
  );
  if (operation === undefined) throw new Error('Put the cursor into the operation that is meant');
  return operation;
}

const parseOptionalJson = (text = ''): unknown => (text.trim() === '' ? {} : parseJson(text));

/** Returns the headers that a text describes, or null if the text is invalid. */
export const parseHeaders = (text?: string): TabRequest['headers'] | null =>
  toHeaders(parseOptionalJson(text));

/** Returns the entries of an object as headers, or null if HTTP cannot carry them. */
export function toHeaders(value: unknown): TabRequest['headers'] | null {
  if (!isObject(value)) return null;
  if (Object.values(value).some(isObject)) return null;
  const headers = new Headers();
  try {
    for (const [name, content] of Object.entries(value)) headers.set(name, String(content));
  } catch {
    return null;
  }
  return Object.fromEntries(headers);
}

/** Returns a shell command that sends the request. Subscriptions and live queries use server-sent events. */
export function formatCurl({ endpoint, headers, body, delivery }: TabRequest): string {
  const words = ['curl', endpoint];
  if (delivery !== 'once') words.push('-N', '-H', 'accept: text/event-stream');
  const allHeaders = { 'content-type': 'application/json', ...headers };
  for (const [name, value] of Object.entries(allHeaders)) words.push('-H', `${name}: ${value}`);
  words.push('--data-binary', JSON.stringify(body));
  return words.map(quoteForShell).join(' ');
}

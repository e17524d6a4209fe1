/* Loads the schema for Playground. By itself, Playground hides the gateway's reason for a refusal, and never recovers from a failure. */

import { getIntrospectionQuery } from 'graphql';
import { asObject } from '../../src/base/json.js';
import { loadSchemaText, showNoticeUntil } from '../editor-schema.js';
import { toErrorResult } from '../editor-results.js';
import { clearNotice, showNotice } from '../editor-status.js';
import { dispatch, type SchemaLink } from './library.js';
import { headersAdvice, parseHeaders, toHeaders } from './request.js';
import { getGlobalHeaders } from './settings.js';
import { fetchResultText } from './transport.js';

/** Enough for the schema of hundreds of spaces over a slow connection. */
const timeoutMs = 30_000;

function fetchIntrospectionText(endpoint: string, headers: unknown): Promise<string> {
  const body = { query: getIntrospectionQuery(), variables: {}, operationName: 'IntrospectionQuery' };
  const request = { endpoint, headers: toHeaders(headers) ?? {}, body };
  return fetchResultText(request, AbortSignal.timeout(timeoutMs));
}

type Result = Readonly<Record<string, unknown>>;

async function parseResult(loading: Promise<string>): Promise<Result> {
  const result = await loading.then((text): unknown => JSON.parse(text)).catch(toErrorResult);
  return asObject(result);
}

/** Resolves to the response to the introspection query. A failure is a response with `errors`. */
export const fetchIntrospection = (endpoint: string, headers: unknown): Promise<Result> =>
  parseResult(showNoticeUntil(fetchIntrospectionText(endpoint, headers)));

export const reloadSchema = (): void => dispatch('REFETCH_SCHEMA');

/** Must be called after the editor has opened. */
export function repairSchemaLoading(): void {
  const { p: playground, schemaFetcher } = window;
  schemaFetcher.linkGetter = ({ endpoint, headers }) => ({ link: createLink(endpoint, headers) });

  // Playground's own key is the text of the headers, which its callers write differently. The first key press would load the schema again.
  schemaFetcher.hash = ({ endpoint, headers }) =>
    JSON.stringify([endpoint, { ...getGlobalHeaders(), ...parseHeaders(headers) }]);

  // Playground prints each new schema to compare it, but uses the comparison only while it polls.
  const compareAndUpdate = playground.updateSchema.bind(playground);
  playground.updateSchema = (previous, next, props) => {
    if (props.isPollingSchema === true) compareAndUpdate(previous, next, props);
    else if (next !== previous) playground.setState({ schema: next });
  };

  // Playground calls this after a pause in typing the headers, and after a change to a tab with other headers.
  const loadSchema = playground.schemaGetter.bind(playground);
  playground.schemaGetter = (props = playground.props) => {
    const headers = parseHeaders(props.sessionHeaders);
    if (headers === null) showNotice('headers', headersAdvice);
    else clearNotice('headers');

    const isUsable = headers !== null && Object.keys(headers).length > 0;
    return loadSchema(isUsable ? props : { ...props, sessionHeaders: '' });
  };
}

function createLink(endpoint: string, headers: unknown): SchemaLink {
  async function respond(observer: { next(result: unknown): void }): Promise<void> {
    const loading = loadSchemaText(() => fetchIntrospectionText(endpoint, headers), reloadSchema);
    const result = await parseResult(loading);
    if (result['data'] == null) allowRecovery();
    observer.next(result);
  }
  return { request: () => ({ subscribe: (observer) => void respond(observer) }) };
}

/** Discards a failed request, which Playground would reuse for each retry, and lets the next success remove the error. */
function allowRecovery(): void {
  window.schemaFetcher.fetching = window.schemaFetcher.fetching.clear();
  window.p.initialSchemaFetch = true;
}

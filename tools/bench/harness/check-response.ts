import { asObject, parseJson } from '../../../src/base/json.js';

export interface CheckedRequest {
  readonly body: string;
  /** The response as JSON without white space, or `anyData`. */
  readonly expected: string;
  /** Add to the headers of the client, or replace them. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface RawResponse {
  readonly status: number;
  readonly chunks: readonly Buffer[];
}

/** Expects any response that has data and no errors. */
export const anyData = '*';

/** One response in 64 is compared completely, the others by their length, which costs almost no CPU time. */
const comparisonInterval = 64;

/**
 * Checks the responses of one server, in order. Returns the problem, or null. A response of another length than usual is
 * compared completely: a server may add extensions or white space to some responses.
 */
export function createCheck(): (response: RawResponse, request: CheckedRequest) => string | null {
  const expectedBytes = new Map<CheckedRequest, number>();
  let responses = 0;
  /** Length of what this server adds to each response, such as a newline; null before the first. */
  let extraBytes: number | null = null;

  return ({ status, chunks }, request) => {
    if (request.expected === anyData) {
      if (findErrorCode({ status, chunks }) === null) return null;
      return `status ${status}, ${Buffer.concat(chunks).toString().slice(0, 200)}`;
    }
    const expected = expectedBytes.get(request) ?? Buffer.byteLength(request.expected);
    expectedBytes.set(request, expected);
    const extra = chunks.reduce((sum, chunk) => sum + chunk.length, -expected);
    const isDue = responses % comparisonInterval === 0;
    responses += 1;
    if (status === 200 && extra === extraBytes && !isDue) return null;
    const text = Buffer.concat(chunks).toString();
    if (status !== 200 || !isCorrect(text, request.expected))
      return `status ${status}, ${text.slice(0, 200)}`;
    extraBytes ??= extra;
    return null;
  };
}

/** Returns null for a response with data and no errors. Otherwise returns the code of the first error, or the HTTP status. */
export function findErrorCode({ status, chunks }: RawResponse): string | null {
  const body = Buffer.concat(chunks);
  if (status === 200 && body.includes('"data":{') && !body.includes('"errors":')) return null;
  const { errors } = asObject(parseJson(body.toString()));
  const { extensions } = asObject([errors].flat()[0]);
  const { code } = asObject(extensions);
  return typeof code === 'string' ? code : `status ${status}`;
}

/** Whether a response equals the expected one, except for extensions, white space and the id of a new employee. */
export function isCorrect(response: string, expected: string): boolean {
  const wanted = withoutNewId(expected);
  return withoutNewId(response) === wanted || withoutNewId(normalize(response)) === wanted;
}

function normalize(response: string): string {
  try {
    const { extensions: _, ...rest } = asObject(JSON.parse(response));
    return JSON.stringify(rest);
  } catch {
    return response;
  }
}

const withoutNewId = (response: string): string =>
  response.replace(/^(\{"data":\{"addEmployee":\{"employee":\{"id":)"[1-9]\d*"/, '$1"new"');

import { findOperationKind } from '../operation.js';
import type { Result } from '../results.js';
import { discardBody } from './attempt.js';
import type { FetchRequest } from './request.js';
import { renewForSameUser, respondUserChanged } from './retries.js';
import { guardBody, hasUserLeft, type UserCheck } from './user-check.js';

/* Requests to routes, imports, exports and event streams. They get the token, but no retries. */

interface OtherCall extends UserCheck {
  readonly baseFetch: typeof fetch;
}

const outcomeUnknown: Result = {
  errors: [
    {
      message:
        'The user has changed, and the request may have been applied: check the data before you repeat it',
      extensions: { code: 'OUTCOME_UNKNOWN' },
    },
  ],
};

/** Resolves to the response, or to one with status 401 if the user has changed meanwhile. */
export async function sendOtherRequest(request: FetchRequest, call: OtherCall): Promise<Response> {
  // graphql-sse sends the operations of a failed stream again, which would apply a mutation as the next user.
  const mustFinish = request.isForEventStream && (await canCarryMutation(request));
  const response = await sendWithToken(request, call);
  if (mustFinish || isTokenRefused(response)) return response;

  const hasLeft = await hasUserLeft(call).catch((error: unknown) => {
    discardBody(response);
    throw error;
  });
  const mayBeApplied = request.canWrite && !request.isForEventStream;
  // The body of a write has its outcome, and the application may change the user before it reads that body.
  if (!hasLeft) return mayBeApplied ? response : guardBody(response, call);

  discardBody(response);
  return mayBeApplied ? Response.json(outcomeUnknown, { status: 401 }) : respondUserChanged();
}

/** Sends a request once, and again only if its token was refused. */
async function sendWithToken(request: FetchRequest, call: OtherCall): Promise<Response> {
  const { baseFetch, credentials } = call;
  const response = await baseFetch(...request.withToken(credentials.authorization));
  if (!isTokenRefused(response)) return response;

  const renewed = await renewForSameUser(credentials, call);
  if (renewed === 'refused' || renewed === 'userChanged') return response;
  discardBody(response);
  return sendWithToken(request, { ...call, credentials: renewed });
}

/** A route can respond with 401 by itself, after it has run. Only a refused token comes with a challenge. */
function isTokenRefused({ status, headers }: Response): boolean {
  return status === 401 && headers.has('www-authenticate');
}

/** A request without an operation belongs to a stream that several operations share. */
async function canCarryMutation(request: FetchRequest): Promise<boolean> {
  const parameters = await request.readParameters();
  const kind = findOperationKind(parameters ?? {});
  return kind === 'mutation' || kind === 'unknown';
}

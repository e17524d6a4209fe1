/** The token is missing or invalid. Clients receive the message. */
export class UnauthenticatedError extends Error {
  override readonly name: string = 'UnauthenticatedError';
}

/** The client has sent a token, but the token is malformed, expired or not trusted. */
export class InvalidTokenError extends UnauthenticatedError {
  override readonly name = 'InvalidTokenError';
}

/** The keys for token verification cannot be fetched now. */
export class AuthenticationUnavailableError extends Error {
  override readonly name = 'AuthenticationUnavailableError';
}

/** The client is not allowed to make this request. Clients receive the message. */
export class ForbiddenError extends Error {
  override readonly name = 'ForbiddenError';
}

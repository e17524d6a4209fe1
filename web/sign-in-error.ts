/** A failure to sign in, to renew a token or to sign out. The message is shown to the user. */
export class SignInError extends Error {
  override readonly name: string = 'SignInError';
}

/** The provider has not responded, or has a temporary problem. The same request can succeed later. */
export class ProviderUnavailableError extends SignInError {
  override readonly name = 'ProviderUnavailableError';
}

/** The code or the refresh token has expired or was revoked. A new sign-in is the remedy. */
export class GrantEndedError extends SignInError {
  override readonly name = 'GrantEndedError';
}

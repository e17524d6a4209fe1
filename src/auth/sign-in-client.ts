/** The public client with which the console signs users in at an OpenID Connect provider. Every browser can read these values. */
export interface SignInClient {
  readonly issuer: string;
  readonly clientId: string;
  /** Further parameters of the authorization request, such as `scope` and `audience`. */
  readonly parameters: Readonly<Record<string, string>>;
  /** The origins of the provider to which the Content-Security-Policy lets the pages connect. */
  readonly origins: readonly string[];
}

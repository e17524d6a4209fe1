/** An error for the client, with `code` and `details` in its `extensions`. Other errors of a function are logged and masked. */
export class OperationError extends Error {
  /** The name of this class. */
  override readonly name = 'OperationError';
  /** The `extensions.code` that the client gets, such as `SOLD_OUT`. */
  readonly code: string;
  /** Further keys of `extensions`. */
  readonly details: Readonly<Record<string, string | number | boolean | null>>;

  constructor(code: string, message: string, details: OperationError['details'] = {}) {
    // Nothing checks the types of a project before it runs.
    if (typeof code !== 'string' || typeof message !== 'string')
      throw new TypeError(
        "OperationError needs a code and a message, as in new OperationError('SOLD_OUT', 'No seat is left')",
      );
    super(message);
    this.code = code;
    this.details = details;
  }
}

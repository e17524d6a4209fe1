/** Returns the `expires_at` of a write with this timeout, for a node on this host. All processes of a host share its monotonic clock. */
export const expiresIn = (timeoutMs: number): number =>
  Number(process.hrtime.bigint()) / 1e9 + timeoutMs / 1_000;

const adviceByErrorCode: Readonly<Record<string, string>> = {
  EMFILE:
    'This process cannot open more files and connections: raise its limit with "ulimit -n 65536", or with LimitNOFILE= in its systemd unit',
  ENFILE:
    'This machine cannot open more files and connections: raise the limit with "sysctl -w fs.file-max=...", or end the processes that have too many',
};

/**
 * Explains an error that was caused by a limit of open files, with the failed system call and what to do; null for other errors.
 * Nearly everything can fail in this way, and then the usual advice, such as another path or port, is wrong.
 */
export function explainOpenFileLimit(error: unknown): string | null {
  if (!(error instanceof Error)) return null;
  const advice = 'code' in error ? adviceByErrorCode[String(error.code)] : undefined;
  return advice === undefined ? explainOpenFileLimit(error.cause) : `${error.message}. ${advice}`;
}

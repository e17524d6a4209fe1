import type { ReportProgress } from '../base/terminal.js';

const intervalMs = 3_000;

/**
 * Settles as `work` does. Prints its progress every few seconds if that has changed, and then its end. Quick work prints nothing.
 * The progress has lines of its own, because the gateway logs to the same terminal.
 */
export async function printSlowProgress<T>(
  label: string,
  work: (onProgress: ReportProgress) => Promise<T>,
  print: (line: string) => void,
): Promise<T> {
  let nextLineAt = performance.now() + intervalMs;
  let printedText: string | null = null;
  const result = await work((text) => {
    if (performance.now() < nextLineAt || text === printedText) return;
    nextLineAt = performance.now() + intervalMs;
    printedText = text;
    print(`${label}: ${text}`);
  });
  if (printedText !== null) print(`${label}: done`);
  return result;
}

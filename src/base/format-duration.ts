/** With two significant digits: `0.3 ms`, `12 s`, `5 min`, `3 h`, `12 d`. */
export function formatDuration(seconds: number): string {
  if (seconds < 0.01) return `${(Math.round(seconds * 10_000) / 10).toFixed(1)} ms`;
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3_600)} h`;
  return `${Math.round(seconds / 86_400)} d`;
}

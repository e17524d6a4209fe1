const secondsPerMinute = 60;
const secondsPerHour = 60 * secondsPerMinute;
const secondsPerDay = 24 * secondsPerHour;

/** Rounds a duration to a unit that suits its size: `0.3 ms`, `12 s`, `5 min`, `3 h`, `12 d`. */
export function formatDuration(seconds: number): string {
  if (seconds < 0.01) {
    const tenthsOfMillisecond = Math.round(seconds * 10_000);
    return `${(tenthsOfMillisecond / 10).toFixed(1)} ms`;
  }
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 2 * secondsPerMinute) return `${Math.round(seconds)} s`;
  if (seconds < 2 * secondsPerHour) return `${Math.round(seconds / secondsPerMinute)} min`;
  if (seconds < 2 * secondsPerDay) return `${Math.round(seconds / secondsPerHour)} h`;
  return `${Math.round(seconds / secondsPerDay)} d`;
}

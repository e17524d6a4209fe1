/** Replaces the middle of a long name with an ellipsis. The end is kept, because node names usually differ there. */
export function truncateMiddle(text: string, maxLength: number): string {
  const characters = Array.from(text);
  if (characters.length <= maxLength) return text;

  const keptLength = maxLength - '…'.length;
  const tailLength = Math.floor(keptLength / 2);
  const head = characters.slice(0, keptLength - tailLength).join('');
  const tail = characters.slice(-tailLength).join('');
  return `${head}…${tail}`;
}

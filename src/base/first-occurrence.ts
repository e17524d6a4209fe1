const topicsByOwner = new WeakMap<object, Set<string>>();

/**
 * Records a topic, and returns true if it is new for its owner, as for a warning that is logged only once. The record ends with the
 * owner, so reloaded code warns again. A topic must not contain a client's input, or the record would have no limit.
 */
export function claimFirstOccurrence(owner: object, topic: string): boolean {
  const topics = topicsByOwner.getOrInsertComputed(owner, () => new Set());
  if (topics.has(topic)) return false;
  topics.add(topic);
  return true;
}

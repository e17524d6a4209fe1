import type { Space } from './space.js';

/* A path of config.yaml has the position of a field, by which commands find its line. Other messages have its name instead. */

export const toNamedFieldPath = (spaceName: string, fieldName: string): string =>
  `spaces.${spaceName}.fields.${fieldName}`;

/** Turns `spaces.messages.fields[1].update` into `spaces.messages.fields.channel_id.update`. Returns any other path unchanged. */
export function nameFieldInPath(path: string, { name, fields }: Space): string {
  for (const field of fields) {
    const fieldPath = `spaces.${name}.fields[${field.index}]`;
    if (path.startsWith(fieldPath)) return toNamedFieldPath(name, field.name) + path.slice(fieldPath.length);
  }
  return path;
}

/** Names rules in a message: `spaces.profiles.write (employee: own) and spaces.profiles.add`. */
export function formatRuleNames(paths: readonly string[], space: Space): string {
  const names = paths.map((path) => {
    const label = space.ruleLabels.get(path);
    return label === undefined ? nameFieldInPath(path, space) : `${nameFieldInPath(path, space)} (${label})`;
  });
  return names.join(' and ');
}

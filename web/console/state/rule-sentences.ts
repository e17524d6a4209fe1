import { camelCaseToWords } from '../../spaces.js';

/* Says in plain words what the row-level rules limit that a message of the gateway names by their paths in config.yaml. */

/** Matches `spaces.tickets.write (team: own)` and `spaces.tickets.fields.title.update`. The parentheses hold the names in the rule. */
const rulePattern = /spaces\.(\w+)\.(?:fields\.(\w+)\.)?(\w+)(?: \(.*?\))?/g;
/** Matches the refusal of a value that differs from a claim in the user's token. */
const claimPattern = /(\w+) takes only the claim|must have the claim/g;

const verbsByRuleKind: Readonly<Record<string, string>> = { read: 'see', add: 'add', remove: 'remove' };

const toWords = (name = ''): string => camelCaseToWords(name).replaceAll('_', ' ').trim();

function describeLimit([, spaceName, fieldName, kind = '']: RegExpExecArray): string {
  const rows = toWords(spaceName);
  if (fieldName === undefined) return `which ${rows} you may ${verbsByRuleKind[kind] ?? 'change'}`;
  return `in which ${rows} you may ${kind === 'read' ? 'see' : 'set'} “${toWords(fieldName)}”`;
}

/** Returns sentences that each begin with a blank. Empty if the message names no rule and no claim. */
export function explainRules(message: string): string {
  const claims = [...message.matchAll(claimPattern)];
  const sentences = claims.map(([, name = 'value']) => ` The ${toWords(name)} must be your own.`);

  const rules = [...message.matchAll(rulePattern)];
  if (rules.length > 0) {
    const limits = [...new Set(rules.map(describeLimit))];
    const paths = [...new Set(rules.map(([path]) => path))];
    sentences.push(` Rules limit ${limits.join(', and ')}. For your administrator: ${paths.join(', ')}.`);
  }
  return sentences.join('');
}

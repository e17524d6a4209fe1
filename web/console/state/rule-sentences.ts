import { camelCaseToWords } from '../../spaces.js';

/*
 * Says in plain words why the gateway has refused access. Its messages name permissions, and row-level rules by their paths in
 * config.yaml, which a user of the console has never seen.
 */

/** Matches `spaces.tickets.write` and `spaces.tickets.fields.title.update`. */
const rulePattern = /spaces\.(\w+)\.(?:fields\.(\w+)\.)?(\w+)/g;
/** Matches the refusal of a value that differs from a claim in the user's token. */
const claimPattern = /(\w+) takes only the claim|must have the claim/g;
const permissionPattern = / needs? the permission (\S*[^\s.])/;
/** Matches a refusal for which the user's permissions are the reason, whatever the row. */
const closedPattern = / needs a token (?:for which|with the permissions)| is closed to all users/;

const verbsByRuleKind: Readonly<Record<string, string>> = { read: 'see', add: 'add', remove: 'remove' };

const toWords = (name = ''): string => camelCaseToWords(name).replaceAll('_', ' ').trim();

function describeLimit([, spaceName, fieldName, kind = '']: RegExpExecArray): string {
  const rows = toWords(spaceName);
  if (fieldName === undefined) return ` You may ${verbsByRuleKind[kind] ?? 'change'} only certain ${rows}.`;
  return ` You may ${kind === 'read' ? 'see' : 'set'} “${toWords(fieldName)}” only in certain ${rows}.`;
}

/** Returns a sentence that tells the user how to get a permission. */
export const advisePermission = (permission: string): string =>
  `Your administrator can give you the permission “${permission}”.`;

/** Returns sentences that each begin with a blank. Empty if the message names no permission, no rule and no claim. */
export function explainRefusal(message: string): string {
  const permission = permissionPattern.exec(message)?.[1];
  if (permission !== undefined) return ` ${advisePermission(permission)}`;
  if (closedPattern.test(message)) return ' Ask your administrator if you need this.';

  const claims = [...message.matchAll(claimPattern)];
  const claimSentences = claims.map(([, name = 'value']) => ` The ${toWords(name)} must be your own.`);

  // A written row must be visible too. That limit is only of interest if there is no other.
  const rules = [...message.matchAll(rulePattern)];
  const writeRules = rules.filter(([, , , kind]) => kind !== 'read');
  const limits = (writeRules.length > 0 ? writeRules : rules).map(describeLimit);
  return [...new Set([...claimSentences, ...limits])].join('');
}

import { accessModeOf } from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { partsOf, type Rule } from '../../records/model/rule.js';
import {
  declaredOf,
  findField,
  findSpace,
  ruleKinds,
  rulePathOf,
  type Space,
} from '../../records/model/space.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

export const rulesCheck: Check<Configuration> = {
  rule: 'Rules by row have no mistakes, apply to every client, and guard hidden fields and presets.',
  run: ({ settings, cluster: { spaces } }) => {
    const mistakes = spaces.flatMap(({ ruleMistakes }) => ruleMistakes);
    if (mistakes.length > 0) return mistakes.map((text) => error(text, 'correct it: its space is closed'));
    const ruled = spaces.flatMap(({ name, hasRules }) => (hasRules ? name : [])).join(', ');
    const found = [...spaces.flatMap(findUnguardedFields), ...findLenientClaims(spaces)];
    if (
      ruled !== '' &&
      accessModeOf(settings) !== 'token-required' &&
      settings.anonymousPermissions === null
    ) {
      const text = `the rules of ${ruled} do not apply to clients without a token`;
      found.push(warning(text, 'set JWT_JWKS_URL or JWT_KEY_FILE, or ANONYMOUS_PERMISSIONS'));
    }
    return found.length > 0 ? found : ok(ruled || 'none are declared');
  },
};

/** The fields that a client can set, although their declaration suggests that it cannot. */
function findUnguardedFields(space: Space): readonly Finding[] {
  const claimed = ruleKinds
    .flatMap((kind) => partsOf(space.rules.get(rulePathOf(space, kind) ?? '') ?? true))
    .flatMap((part) => (part.kind === 'claim' ? part.field : []));
  const settable = space.hasMutations ? space.fields.filter(({ writeRule }) => writeRule === null) : [];
  return settable.flatMap(({ name, readRule, preset }) => {
    const [field, fix] = [`${space.name}.${name}`, 'give the field a write rule; write: true keeps this'];
    if (readRule !== null) return warning(`a client that cannot read ${field} can still set it`, fix);
    return preset === null || claimed.includes(name)
      ? []
      : warning(`a client can give ${field} another value than its claim`, fix);
  });
}

/** Warns of each field with a collation that a rule compares with a claim. */
function findLenientClaims(spaces: readonly Space[]): readonly Finding[] {
  const findIn = (rule: Rule, space: Space): readonly string[] => {
    if (typeof rule === 'boolean') return [];
    if (rule.kind === 'relation') return findIn(rule.rule, findSpace(rule.space, spaces));
    if (rule.kind === 'not') return findIn(rule.rule, space);
    if ('rules' in rule) return rule.rules.flatMap((each) => findIn(each, space));
    const isLenient = rule.kind === 'claim' && findField(rule.field, space).collation !== null;
    return isLenient ? [`${space.name}.${rule.field}`] : [];
  };
  const fields = declaredOf(spaces).flatMap((space) =>
    [...space.rules.values()].flatMap((rule) => findIn(rule, space)),
  );
  return [...new Set(fields)].map((field) =>
    warning(
      `a rule compares ${field} with a claim, and unicode_ci also ignores accents: a token for jose@exämple.com gets the rows of jose@example.com`,
      'remove the collation, unless the issuer of the tokens treats such names as one user',
    ),
  );
}

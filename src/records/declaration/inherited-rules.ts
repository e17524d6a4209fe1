import { flattenRule, intersectRules, type Rule } from '../model/rule.js';
import type { Space } from '../model/space.js';

/*
 * Resolves `readable` and `writable` in row-level rules. Each of these words is replaced by the rules of the related
 * space when config.yaml is parsed. So reads, writes, subscriptions and `plan` see only ordinary rules with relations.
 */

/** The words by which a rule inherits, each with the rules that the related row must then match. */
const inheritedKinds = { readable: ['read'], writable: ['read', 'write'] } as const;

export type InheritanceWord = keyof typeof inheritedKinds;
export type InheritedKind = (typeof inheritedKinds)[InheritanceWord][number];

export const isInheritanceWord = (value: unknown): value is InheritanceWord =>
  typeof value === 'string' && Object.hasOwn(inheritedKinds, value);

/** The limits of a rule together with all that it inherits. */
export const expandedRuleLimits = {
  /** Twice the chain from an attachment over its comment, booking and organization to a membership. */
  relations: 8,
  /** Four levels for each relation. Gateways and nodes decode and evaluate a rule by recursion. */
  depth: 32,
  /** Bounds the size of each request. A rule that inherits twice at each level doubles with each level. */
  parts: 500,
} as const;

/** A rule, and the messages about its invalid parts. Each message has the form "<path in config.yaml>: <problem>". */
export interface ParsedRule {
  readonly rule: Rule;
  readonly mistakes: readonly string[];
}

/** Where a rule says `readable` or `writable`. */
interface Heir {
  /** The path of the whole rule, such as `spaces.comments.read`. */
  readonly rulePath: string;
  /** The path of the word, such as `spaces.comments.read.booking`. */
  readonly path: string;
}

/** Parses each rule that can be inherited only once, and detects cycles among these rules. */
export class InheritableRules {
  readonly #parse: (space: Space, kind: InheritedKind) => ParsedRule;
  readonly #parsedByPath = new Map<string, ParsedRule>();
  /** The paths of the rules that are being parsed. Each rule inherits the next. */
  readonly #chain: string[] = [];

  /** `parse` returns the rule `true` if the space has no rule of the kind. It calls `inherit` for the words that it finds. */
  constructor(parse: (space: Space, kind: InheritedKind) => ParsedRule) {
    this.#parse = parse;
  }

  get(space: Space, kind: InheritedKind): ParsedRule {
    const path = toRulePath(space, kind);
    const known = this.#parsedByPath.get(path);
    if (known !== undefined) return known;

    this.#chain.push(path);
    const parsed = this.#parse(space, kind);
    this.#chain.pop();
    this.#parsedByPath.set(path, parsed);
    return parsed;
  }

  /** Returns the rule that a word stands for in a row of `space`. A cycle or an invalid inherited rule is a mistake of the heir. */
  inherit(space: Space, word: InheritanceWord, heir: Heir): ParsedRule {
    const rules: Rule[] = [];
    for (const kind of inheritedKinds[word]) {
      const cycleStart = this.#chain.indexOf(toRulePath(space, kind));
      if (cycleStart >= 0)
        return { rule: false, mistakes: [describeCycle(this.#chain.slice(cycleStart), heir)] };

      const { rule, mistakes } = this.get(space, kind);
      const [mistake] = mistakes;
      if (mistake !== undefined) return { rule: false, mistakes: [describeInheritedMistake(mistake, heir)] };
      rules.push(rule);
    }
    return { rule: intersectRules(rules), mistakes: [] };
  }
}

const toRulePath = ({ name }: Space, kind: InheritedKind): string => `spaces.${name}.${kind}`;

/** The last rule of `cycle` is the heir, which inherits the first rule. */
function describeCycle(cycle: readonly string[], { path, rulePath }: Heir): string {
  const chain = [rulePath, ...cycle].join(' -> ');
  return `${path}: makes a rule inherit itself (${chain}); write out the conditions in one of these rules`;
}

/** The message begins with the path of the original mistake, because that is the place to correct. */
function describeInheritedMistake(mistake: string, { rulePath }: Heir): string {
  const [originalPath] = mistake.split(': ', 1);
  return `${originalPath}: is invalid, and ${rulePath} inherits it`;
}

/** Returns the most parts that count on a way from a rule down to one of its conditions. */
function measureDepth(rule: Rule, counts: (part: Exclude<Rule, boolean>) => boolean): number {
  if (typeof rule === 'boolean') return 0;
  const own = counts(rule) ? 1 : 0;
  if ('rule' in rule) return own + measureDepth(rule.rule, counts);
  if ('rules' in rule) return own + Math.max(0, ...rule.rules.map((part) => measureDepth(part, counts)));
  return 0;
}

/** Returns the problem of a rule that exceeds a limit together with the rules that it inherits, or null. */
export function findExpansionProblem(rule: Rule): string | null {
  const { relations: maxRelations, depth: maxDepth, parts: maxParts } = expandedRuleLimits;
  const advice = 'inherit from a space that is nearer to the end of the chain';

  const parts = flattenRule(rule).length;
  if (parts > maxParts)
    return `must have ${maxParts} parts at most with the rules that it inherits, not ${parts}; ${advice}`;

  const relations = measureDepth(rule, ({ kind }) => kind === 'relation');
  if (relations > maxRelations)
    return `must be ${maxRelations} relations deep at most with the rules that it inherits, not ${relations}; ${advice}`;

  const depth = measureDepth(rule, () => true);
  if (depth > maxDepth)
    return `must be nested ${maxDepth} levels deep at most with the rules that it inherits, not ${depth}; ${advice}`;
  return null;
}

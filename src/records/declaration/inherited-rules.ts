import { asObject } from '../../base/json.js';
import { flattenRule, intersectRules, isCombination, listSubrules, type Rule } from '../model/rule.js';
import { describeInheritedMistake } from '../model/rule-mistakes.js';
import { ruleKinds, type Space } from '../model/space.js';
import { identifierRule, isIdentifier, type DeclaredMap } from './declared-entries.js';

/*
 * Resolves the names in row-level rules: `readable`, `writable`, and those that a space declares under `rules`. Each name is replaced
 * by the rules that it stands for when config.yaml is parsed. So reads, writes, subscriptions and `plan` see only ordinary rules with
 * relations.
 */

/** The path of an inheritable rule within its space. */
export type RuleKey = 'read' | 'write' | `rules.${string}`;

/** The names that each space has, with the rules that the related row must then match. */
const builtInNames = { readable: ['read'], writable: ['read', 'write'] } as const;

export type BuiltInName = keyof typeof builtInNames;

export const isBuiltInName = (value: unknown): value is BuiltInName =>
  typeof value === 'string' && Object.hasOwn(builtInNames, value);

export const toRuleKey = (declaredName: string): RuleKey => `rules.${declaredName}`;

/** Returns the rules that a related row must match for a name. Each name includes `read`. */
export const listInheritedKeys = (name: string): readonly RuleKey[] =>
  isBuiltInName(name) ? builtInNames[name] : ['read', toRuleKey(name)];

/** Far more than the roles of an application. Rules that use each other are parsed by recursion. */
export const maxNamedRules = 100;

/** Under `rules`, these keys are probably meant as a rule. */
const ruleKeywords = ['and', 'or', 'not', 'permission', 'before', 'after'];
/** Where a rule uses one of these names, YAML reads a boolean, null or a number. */
const yamlValuePattern = /^(?:true|false|yes|no|null|nan|inf|infinity)$/i;

/** Returns why a key of `rules` is no valid name, or null. */
export function findRuleNameProblem(name: string): string | null {
  if (!isIdentifier(name)) return identifierRule;
  if (ruleKinds.some((kind) => kind === name))
    return `is a reserved name; a named rule restricts nothing by itself, so move ${name} out of rules`;
  if (isBuiltInName(name))
    return `is a reserved name, which stands for ${builtInNames[name].join(' and ')}; choose another name`;
  if (ruleKeywords.includes(name) || yamlValuePattern.test(name))
    return 'is a reserved name; give the rule a name such as postable';
  return null;
}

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
  /** The result of `labelRule`. */
  readonly label?: string | null;
}

/** Returns the text of a rule that consists only of declared names, such as `channel: postable` or `own or moderated`, or null. */
export function labelRule(value: unknown): string | null {
  if (isIdentifier(value)) return value;
  const [entry, ...otherEntries] = Object.entries(asObject(value));
  if (entry === undefined || otherEntries.length > 0) return null;

  const [key, operand] = entry;
  const isList = (key === 'and' || key === 'or') && Array.isArray(operand);
  if (isList) return operand.every(isIdentifier) ? operand.join(` ${key} `) : null;
  const isDeclaredName = isIdentifier(operand) && !isBuiltInName(operand);
  return isDeclaredName ? `${key}: ${operand}` : null;
}

/** Where a rule uses a name. */
interface Heir {
  /** The path of the whole rule, such as `spaces.comments.read`, with the name of its field in place of the position. */
  readonly rulePath: string;
  /** The path of the name, such as `spaces.comments.read.booking`. */
  readonly path: string;
  readonly name: string;
}

/** A rule that is being parsed. */
interface ChainLink {
  readonly path: string;
  /** Set if this is a `read` rule that the previous rule inherits only because this name includes it. */
  readonly includedBy?: string | undefined;
}

/** Parses each rule that can be inherited only once, and detects cycles among these rules. */
export class InheritableRules {
  readonly #getEntry: (space: Space) => DeclaredMap;
  readonly #parse: (value: unknown, place: { space: Space; path: string }) => ParsedRule;
  readonly #parsedByPath = new Map<string, ParsedRule>();
  readonly #usedPaths = new Set<string>();
  /** Each rule inherits the next. */
  readonly #chain: ChainLink[] = [];

  /** `getEntry` returns the YAML of a space. `parse` calls `inherit` for the names that it finds. */
  constructor(
    getEntry: (space: Space) => DeclaredMap,
    parse: (value: unknown, place: { space: Space; path: string }) => ParsedRule,
  ) {
    this.#getEntry = getEntry;
    this.#parse = parse;
  }

  /** Returns the valid names under `rules` of a space. */
  listDeclaredNames(space: Space): readonly string[] {
    const names = Object.keys(asObject(this.#getEntry(space)['rules']));
    return names.filter((name) => findRuleNameProblem(name) === null).slice(0, maxNamedRules);
  }

  /** Returns all names by which a rule can inherit from a related row of this space. */
  listNames(space: Space): readonly string[] {
    return [...Object.keys(builtInNames), ...this.listDeclaredNames(space)];
  }

  /** True if a rule that was parsed so far inherits this rule, also through the former name of its space. */
  isUsed(space: Space, key: RuleKey): boolean {
    return this.#usedPaths.has(toRulePath(space.renamedTo ?? space.name, key));
  }

  /** Returns the rule `true` if the space does not declare the key. */
  get(space: Space, key: RuleKey, { includedBy }: Pick<ChainLink, 'includedBy'> = {}): ParsedRule {
    const path = toRulePath(space.name, key);
    const known = this.#parsedByPath.get(path);
    if (known !== undefined) return known;

    const value = readRule(this.#getEntry(space), key);
    if (value === undefined) return { rule: true, mistakes: [] };

    this.#chain.push({ path, includedBy });
    const parsed = this.#parse(value, { space, path });
    this.#chain.pop();
    this.#parsedByPath.set(path, parsed);
    return parsed;
  }

  /** Returns the rule that a row of `space` must match for all keys. A cycle or an invalid inherited rule is a mistake of the heir. */
  inherit(space: Space, keys: readonly RuleKey[], heir: Heir): ParsedRule {
    for (const key of keys) this.#usedPaths.add(toRulePath(space.renamedTo ?? space.name, key));

    const undeclaredProblem = this.#findUndeclaredProblem(space, heir);
    if (undeclaredProblem !== null) return { rule: false, mistakes: [undeclaredProblem] };

    const rules: Rule[] = [];
    for (const key of keys) {
      const isIncluded = key === 'read' && keys.length > 1;
      const link = { path: toRulePath(space.name, key), includedBy: isIncluded ? heir.name : undefined };
      const cycleStart = this.#chain.findIndex(({ path }) => path === link.path);
      if (cycleStart >= 0) {
        const cycle = [link, ...this.#chain.slice(cycleStart + 1)];
        return { rule: false, mistakes: [describeCycle(cycle, heir)] };
      }

      const { rule, mistakes } = this.get(space, key, link);
      const [originalPath] = mistakes[0]?.split(': ', 1) ?? [];
      if (originalPath !== undefined)
        return { rule: false, mistakes: [describeInheritedMistake(originalPath, heir.rulePath)] };
      rules.push(rule);
    }
    return { rule: intersectRules(rules), mistakes: [] };
  }

  /** A built-in name would match every row if the rule that it is named after were missing. */
  #findUndeclaredProblem(space: Space, { name, path }: Heir): string | null {
    if (!isBuiltInName(name)) return null;
    const key = name === 'readable' ? 'read' : 'write';
    if (key in this.#getEntry(space)) return null;

    const spaceName = space.renamedTo ?? space.name;
    return `${path}: is ${name}, but ${spaceName} has no ${key} rule; give ${spaceName} that rule`;
  }
}

export const toRulePath = (spaceName: string, key: RuleKey): string => `spaces.${spaceName}.${key}`;

/** Returns undefined if the key is absent. A key without a value is a mistake, and gives null. */
function readRule(entry: DeclaredMap, key: RuleKey): unknown {
  const [kind = key, name] = key.split('.');
  if (name !== undefined) return asObject(entry[kind])[name] ?? null;
  return kind in entry ? (entry[kind] ?? null) : undefined;
}

/** The last rule of `cycle` is the heir, which inherits the first rule. */
function describeCycle(cycle: readonly ChainLink[], heir: Heir): string {
  const chain = [heir.rulePath, ...cycle.map(({ path }) => path)].join(' -> ');
  const reasons = cycle.flatMap(({ path, includedBy }) =>
    includedBy === undefined ? [] : `the name ${includedBy} includes ${path}`,
  );
  const because = reasons.length > 0 ? `, because ${reasons.join(' and ')}` : '';
  return `${heir.path}: makes a rule inherit itself (${chain})${because}; write out the conditions in one of these rules`;
}

/** Returns the most parts that count on a way from a rule down to one of its conditions. */
function measureDepth(rule: Rule, counts: (part: Exclude<Rule, boolean>) => boolean): number {
  if (typeof rule === 'boolean') return 0;
  const own = counts(rule) ? 1 : 0;
  return own + Math.max(0, ...listSubrules(rule).map((part) => measureDepth(part, counts)));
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

  const depth = measureDepth(rule, (part) => isCombination(part) || part.kind === 'relation');
  if (depth > maxDepth)
    return `must be nested ${maxDepth} levels deep at most with the rules that it inherits, not ${depth}; ${advice}`;
  return null;
}

import {
  type Document,
  type Node,
  type Pair,
  type Scalar,
  LineCounter,
  isNode,
  isPair,
  isScalar,
  parseAllDocuments,
  visit,
} from 'yaml';
import { isExactNumber, isRounded, toCanonicalNumber } from '../records/values/exact-number.js';
import { getCoreTagName, resolveYamlScalar } from './yaml-scalars.js';

/*
 * Parses YAML as Tarantool does (third_party/lua-yaml), so that gateway and nodes see the same configuration.
 * Tarantool follows neither YAML 1.1 nor 1.2: it has its own rules for the types of scalars, an empty value is
 * the string "", and `<<` is a key like any other.
 */

export interface ParsedYaml {
  /** Undefined if there are problems; null if the text has no document. */
  readonly value: unknown;
  /** Each problem begins with its line and column. No value is quoted, because it can be a password. */
  readonly problems: readonly string[];
}

/** Records a problem at an offset in the text. */
type ReportProblem = (offset: number, problem: string) => void;

/** How often aliases may be expanded. The limit is high because many declared spaces can share their fields. */
const maxAliasCount = 100_000;

/** Parses the first document of the text. */
export function parseTarantoolYaml(source: string): ParsedYaml {
  // Tarantool accepts the line ends of every system; the library does not accept a lone CR.
  const text = source.replace(/\r\n?/g, '\n');
  const lineCounter = new LineCounter();
  const problems: string[] = [];
  const report: ReportProblem = (offset, problem) => {
    const { line, col } = lineCounter.linePos(offset);
    problems.push(`line ${line}, column ${col}: ${problem}`);
  };

  const documents = parseAllDocuments(text, {
    // Reads every scalar as a string; `convertScalars` gives it its type.
    schema: 'failsafe',
    resolveKnownTags: false,
    lineCounter,
    // Pretty errors quote the line, which can have a password.
    prettyErrors: false,
  });
  // For a text without documents, the library returns a list with the property `empty`.
  const document = 'empty' in documents ? undefined : documents[0];
  if (document === undefined) return { value: null, problems };

  reportSyntaxErrors(documents, text, report);
  if (problems.length > 0) return { value: undefined, problems };

  convertScalars(document, text, report);
  reportInvalidAliasesAndKeys(document, report);
  if (problems.length > 0) return { value: undefined, problems };

  return { value: document.toJS({ maxAliasCount }), problems };
}

/** Common causes of syntax errors that the library reports at another place, or in terms of its grammar. */
const commonMistakes = [
  // A no-break space in the indentation, or after a colon.
  {
    pattern: /^[ \u00A0]*\u00A0|:\u00A0/m,
    fix: 'replace the no-break space here, as web pages have them, by a space',
  },
  // A value or a list item that begins with two braces.
  { pattern: /(?<=[:-] +)\{\{/, fix: 'put quotes around a string that begins with {{' },
];

/** Replacements for messages of the library, by its error code. */
const explanations: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: 'this key is here twice, and Tarantool would use only the last one',
};

/** Reports the errors of the library, preceded by their likely causes. */
function reportSyntaxErrors(documents: readonly Document[], text: string, report: ReportProblem): void {
  const errors = documents.flatMap((document) => document.errors);
  if (errors.length === 0) return;

  for (const { pattern, fix } of commonMistakes) {
    const match = pattern.exec(text);
    if (match !== null) report(match.index, fix);
  }
  for (const { code, message, pos } of errors) report(pos[0], explanations[code] ?? message);
}

/** Replaces the string in each scalar of the document by the value that Tarantool would read. */
function convertScalars(document: Document, text: string, report: ReportProblem): void {
  visit(document, {
    Scalar(_key, scalar, ancestors) {
      if (hasAddedLineBreak(scalar, text)) scalar.value = String(scalar.value).replace(/\n$/, '');
      const written = String(scalar.value);
      scalar.value = resolveYamlScalar(scalar);
      if (isRoundedUnnoticed(written, scalar.value) && !isInThirdPartySettings(ancestors.filter(isPair)))
        report(scalar.range?.[0] ?? 0, roundedNumberProblem);
    },
    // `{ a }` and `? a` have no value.
    Pair(_key, pair) {
      if (pair.value === null) pair.value = document.createNode('');
    },
  });
}

const roundedNumberProblem =
  'this number would be rounded: put quotes around a decimal, or write a float with fewer digits';

/** True if a long number has become a short one, such as 2.500000000000000001. Integers and decimals refuse only what stays long. */
const isRoundedUnnoticed = (written: string, value: unknown): boolean =>
  isExactNumber(value) && toCanonicalNumber(written) !== null && isRounded(written);

/** True for a block scalar that ends a file without a final line break. The library adds that line break; Tarantool does not. */
function hasAddedLineBreak(scalar: Scalar, text: string): boolean {
  const isBlock = scalar.type?.startsWith('BLOCK') === true;
  const endOffset = scalar.range?.[1];
  return isBlock && endOffset === text.length && !text.endsWith('\n');
}

/** Must run after `convertScalars`, because the validity of aliases and keys depends on the types of scalars. */
function reportInvalidAliasesAndKeys(document: Document, report: ReportProblem): void {
  // `alias.resolve` would search the whole document for each alias.
  const nodesByAnchor = new Map<string, Node>();
  visit(document, {
    Value(_key, node) {
      if (node.anchor !== undefined) nodesByAnchor.set(node.anchor, node);
    },
    Alias(_key, alias) {
      if (canTarantoolResolve(nodesByAnchor.get(alias.source))) return;
      const offset = alias.range?.[0] ?? 0;
      report(
        offset,
        'unknown alias: name an earlier &anchor, or put quotes around a string that begins with *',
      );
    },
    Pair(_key, pair, ancestors) {
      const problem = findKeyProblem(pair);
      if (problem === null) return;
      const pairsFromRoot = [...ancestors.filter(isPair), pair];
      if (!isInThirdPartySettings(pairsFromRoot)) report(getKeyOffset(pair), problem);
    },
  });
}

/**
 * True if Tarantool finds the target of an alias. It remembers only the anchors of maps, of lists, and of strings that
 * are neither empty nor tagged as `!!str`.
 */
function canTarantoolResolve(target: Node | undefined): boolean {
  if (target === undefined) return false;
  if (!isScalar(target)) return true;
  const isEmpty = target.value === '' && target.type === 'PLAIN';
  return typeof target.value === 'string' && !isEmpty && getCoreTagName(target) === null;
}

/** Returns null if the key is an ordinary string. */
function findKeyProblem({ key }: Pair): string | null {
  if (!isScalar(key)) return 'a key must be a string: put quotes around one that begins with {{ or [';
  if (key.value === '<<' && key.type === 'PLAIN')
    return 'Tarantool has no merge keys (<<): repeat the entries, or use an alias for the whole map';
  if (typeof key.value === 'string') return null;

  const type = key.value === null ? 'null' : typeof key.value;
  return `this key is a ${type}, not a string: put quotes around it`;
}

/** True for a key in the settings of other code, which can be anything: under `app`, or under a foreign role in `roles_cfg`. */
function isInThirdPartySettings(pairsFromRoot: readonly Pair[]): boolean {
  const keys = pairsFromRoot.map(({ key }) => String(isScalar(key) ? key.value : key));
  if (keys.includes('app')) return true;
  if (!keys.includes('roles_cfg')) return false;

  const role = keys[keys.indexOf('roles_cfg') + 1];
  return role !== undefined && role !== 'roles.records';
}

/** Returns where the key begins in the text; 0 if that is unknown. */
function getKeyOffset({ key }: Pair): number {
  if (!isNode(key)) return 0;
  return key.range?.[0] ?? 0;
}

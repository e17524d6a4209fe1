import {
  type Alias,
  type Document,
  type Pair,
  type Scalar,
  LineCounter,
  isPair,
  isScalar,
  parseAllDocuments,
  visit,
} from 'yaml';

/*
 * YAML as Tarantool reads it (third_party/lua-yaml), which follows neither YAML 1.1 nor 1.2: `yes` is a boolean and `True` a text,
 * `0x1F` is a number and `0o17` a text, an empty value is the text "", and `<<` is a key like any other.
 */

interface ParsedYaml {
  /** Undefined if there are problems. */
  readonly value: unknown;
  /** Each begins with its line and column. They quote no value, because it can be a password. */
  readonly problems: readonly string[];
}

/** Parses the first document of the text. */
export function parseTarantoolYaml(source: string): ParsedYaml {
  // Tarantool accepts the line ends of every system; the library does not accept a lone CR.
  const text = source.replace(/\r\n?/g, '\n');
  const lines = new LineCounter();
  const problems: string[] = [];
  const report: Report = (offset, problem) => {
    const { line, col } = lines.linePos(offset);
    problems.push(`line ${line}, column ${col}: ${problem}`);
  };
  // The schema `failsafe` reads every scalar as a text. Pretty errors quote the line.
  const options = {
    schema: 'failsafe',
    resolveKnownTags: false,
    lineCounter: lines,
    prettyErrors: false,
  } as const;
  const documents = parseAllDocuments(text, options);
  const document = 'empty' in documents ? undefined : documents[0];
  if (document === undefined) return { value: null, problems };
  if (documents.some(({ errors }) => errors.length > 0)) {
    for (const [slip, fix] of slips) {
      const found = slip.exec(text);
      if (found !== null) report(found.index, fix);
    }
  }
  for (const { errors } of documents) {
    for (const { code, message, pos } of errors) report(pos[0], explanations[code] ?? message);
  }
  if (problems.length === 0) readScalars(document, text, report);
  return { value: problems.length === 0 ? document.toJS({ maxAliasCount }) : undefined, problems };
}

/** Times that aliases repeat entries; declarations of many spaces can share their fields. */
const maxAliasCount = 100_000;

type Report = (offset: number, problem: string) => void;

/** Common causes of errors that the library reports elsewhere, or in terms of its grammar. */
const slips: readonly (readonly [slip: RegExp, fix: string])[] = [
  [/^[ \u00A0]*\u00A0|:\u00A0/m, 'replace the no-break space here, as web pages have them, by a space'],
  [/(?<=[:-] +)\{\{/, 'put quotes around a string that begins with {{'],
];

const explanations: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: 'this key is here twice, and Tarantool would use only the last one',
};

function readScalars(document: Document, text: string, report: Report): void {
  visit(document, {
    Scalar(_key, scalar) {
      const isCut = scalar.range?.[1] === text.length && !text.endsWith('\n');
      // The library ends a block with a line break that a file without one at its end does not have.
      if (isCut && scalar.type?.startsWith('BLOCK') === true)
        scalar.value = String(scalar.value).replace(/\n$/, '');
      scalar.value = valueOf(scalar);
    },
    // `{ a }` and `? a` have no value.
    Pair(_key, pair) {
      if (pair.value === null) pair.value = document.createNode('');
    },
  });
  // Aliases and keys are checked when their scalars have been read.
  visit(document, {
    Alias(_key, alias) {
      if (!isKnown(alias, document))
        report(
          alias.range?.[0] ?? 0,
          'unknown alias: name an earlier &anchor, or put quotes around a string that begins with *',
        );
    },
    Pair(_key, pair, path) {
      const problem = problemWithKey(pair);
      if (problem !== null && !isForeign([...path.filter(isPair), pair])) report(offsetOf(pair), problem);
    },
  });
}

const coreTag = 'tag:yaml.org,2002:';

function valueOf({ value, type, tag }: Scalar): unknown {
  const text = String(value);
  switch (tag?.startsWith(coreTag) === true ? tag.slice(coreTag.length) : '') {
    case 'str':
      return text;
    case 'int':
      return Number(/^\s*[+-]?\d+/.exec(text)?.[0] ?? 0);
    case 'float':
      return Number(/^\s*[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?/i.exec(text)?.[0] ?? 0);
    case 'bool':
      return text === 'true' || text === 'yes';
    case 'binary':
      return Buffer.from(text, 'base64');
    default:
      return type === 'PLAIN' ? plainValueOf(text) : text;
  }
}

const words: ReadonlyMap<string, boolean | null> = new Map([
  ['~', null],
  ['null', null],
  ['true', true],
  ['yes', true],
  ['false', false],
  ['no', false],
]);

function plainValueOf(text: string): unknown {
  const word = words.get(text);
  return word === undefined ? (numberIn(text) ?? text) : word;
}

const maxUnsigned = 2n ** 64n - 1n;
const minInteger = -(2n ** 63n);

/** What strtoll, strtoull and strtod of C accept; null for anything else. */
function numberIn(text: string): number | null {
  // Integers beyond 64 bits become the nearest one that has 64.
  if (/^[+-]?\d+$/.test(text)) {
    const integer = BigInt(text.replace(/^\+/, ''));
    return Number(integer > maxUnsigned ? maxUnsigned : integer < minInteger ? minInteger : integer);
  }
  if (/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text)) return Number(text);
  const [, sign, word, whole = '', fraction = '', exponent = '0'] =
    /^([+-]?)(?:(inf(?:inity)?|nan(?:\(\w*\))?)|0x(?=\.?[\da-f])([\da-f]*)\.?([\da-f]*)(?:p([+-]?\d+))?)$/i.exec(
      text,
    ) ?? [];
  if (sign === undefined) return null;
  const size =
    word === undefined
      ? Number(`0x${whole}${fraction}`) * 2 ** (Number(exponent) - 4 * fraction.length)
      : /^i/i.test(word)
        ? Infinity
        : NaN;
  return sign === '-' ? -size : size;
}

/** Tarantool remembers the anchors of maps, of lists, and of texts that are neither empty nor tagged as `!!str`. */
function isKnown(alias: Alias, document: Document): boolean {
  const target = alias.resolve(document);
  if (target === undefined) return false;
  if (!isScalar(target)) return true;
  const isEmpty = target.value === '' && target.type === 'PLAIN';
  return typeof target.value === 'string' && !isEmpty && target.tag?.startsWith(coreTag) !== true;
}

function problemWithKey({ key }: Pair): string | null {
  if (!isScalar(key)) return 'a key must be a string: put quotes around one that begins with {{ or [';
  if (key.value === '<<' && key.type === 'PLAIN')
    return 'Tarantool has no merge keys (<<): repeat the entries, or use an alias for the whole map';
  return typeof key.value === 'string'
    ? null
    : `this key is no text, but a ${key.value === null ? 'null' : typeof key.value}: put quotes around it`;
}

const ownRoles = ['roles.records', 'roles.employees'];

/** True in the settings of other roles and of applications, whose keys can be anything. */
function isForeign(pairs: readonly Pair[]): boolean {
  const names = pairs.map(({ key }) => String(isScalar(key) ? key.value : key));
  const role = names[names.indexOf('roles_cfg') + 1];
  return (
    names.includes('app') || (names.includes('roles_cfg') && role !== undefined && !ownRoles.includes(role))
  );
}

const offsetOf = ({ key }: Pair): number =>
  typeof key === 'object' && key !== null && 'range' in key && Array.isArray(key.range)
    ? Number(key.range[0])
    : 0;

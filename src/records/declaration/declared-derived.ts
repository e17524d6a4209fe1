import { asObject, isObject } from '../../base/json.js';
import { findShardCrossing } from '../model/colocation.js';
import { createDerivedField, createMaskedField, createRankField, notInRows } from '../model/derived.js';
import { isFormerSpace } from '../model/former-names.js';
import { createLabelLookups } from '../model/label.js';
import { listReadableFields, lookUpSpace, type Space, type SpaceField } from '../model/space.js';
import {
  checkDeclaredKeys,
  identifierRule,
  isIdentifier,
  isNonEmptyMap,
  type DeclaredMap,
  type ReportProblem,
} from './declared-entries.js';
import { derivedKeys } from './derived-keys.js';
import { findDerivedCrossing } from './derived-shards.js';
import { FormulaError, parseFormula } from './formulas.js';

/* Parses the key `derived` of all spaces. Only the gateway does that: a node gets the definitions that it needs with each request. */

const maxDerivedFields = 100;
/** Limits the work for one row: each use of a derived field computes that field again. */
const maxUses = 50;

const getDerivedEntry = (space: Space, declaration: DeclaredMap): unknown =>
  asObject(declaration[space.renamedTo ?? space.name])['derived'];

export const listDerivedNames = (space: Space, declaration: DeclaredMap): readonly string[] =>
  Object.keys(asObject(getDerivedEntry(space, declaration)));

/** Returns copies of the spaces with their derived fields. All `spaces` must already have their `referrers`. */
export function addDerivedFields(
  spaces: readonly Space[],
  declaration: DeclaredMap,
  report: ReportProblem,
): readonly Space[] {
  // A mistake also fails each field that depends on its field.
  const mistakes = new Set<string>();
  const parser = new DerivedFieldParser(spaces, declaration);
  const withDerived = spaces.map((space) => {
    const names = listDerivedNames(space, declaration);
    const isMap = isObject(getDerivedEntry(space, declaration) ?? {});
    if (!isMap || names.length > maxDerivedFields) {
      const problem = `must be a map of up to ${maxDerivedFields} fields, such as { city: { from: office.city } }`;
      if (!isFormerSpace(space)) report(`spaces.${space.name}.derived`, problem);
      return space;
    }

    const derived = names.flatMap((name) => {
      try {
        return parser.parse(space, name).field;
      } catch (error) {
        if (!(error instanceof FormulaError)) throw error;
        if (!isFormerSpace(space)) mistakes.add(error.message);
        return [];
      }
    });
    return { ...space, derived };
  });

  for (const mistake of mistakes) {
    const [path = '', ...problem] = mistake.split(': ');
    report(path, problem.join(': '));
  }
  return withDerived;
}

interface ParsedField {
  readonly field: SpaceField;
  /** How often derived fields occur in its formula, and in their formulas. */
  readonly uses: number;
}

const throwProblem: ReportProblem = (path, problem) => {
  if (problem !== null) throw new FormulaError(`${path}: ${problem}`);
};

/** Parses each derived field once, after the derived fields that it reads. */
class DerivedFieldParser {
  readonly #spaces: readonly Space[];
  readonly #declaration: DeclaredMap;
  readonly #parsedByPath = new Map<string, ParsedField>();

  constructor(spaces: readonly Space[], declaration: DeclaredMap) {
    this.#spaces = spaces;
    this.#declaration = declaration;
  }

  /** `readers` has the paths of the fields that wait for this field. @throws FormulaError */
  parse(space: Space, name: string, readers: readonly string[] = []): ParsedField {
    const path = `spaces.${space.name}.derived.${name}`;
    const known = this.#parsedByPath.get(path);
    if (known !== undefined) return known;

    const entry = asObject(getDerivedEntry(space, this.#declaration))[name];
    if (!isIdentifier(name)) throwProblem(path, identifierRule);
    if (!isNonEmptyMap(entry))
      throwProblem(path, 'must be a map, such as { from: office.city } or { count: reports }');
    for (const key of ['index', 'unique'].filter((each) => each in asObject(entry)))
      throwProblem(
        `${path}.${key}`,
        'is not for a derived field, which is never stored; it can be filtered and sorted without an index',
      );
    if (readers.includes(path))
      throwProblem(path, 'depends on itself; in a tree, use ancestors or descendants');

    const operands: ParsedField[] = [];
    const findField = (owner: Space, fieldName: string): SpaceField | undefined => {
      const stored = owner.fields.find((field) => field.name === fieldName);
      if (stored !== undefined || !listDerivedNames(owner, this.#declaration).includes(fieldName))
        return stored;
      const operand = this.parse(owner, fieldName, [...readers, path]);
      operands.push(operand);
      return operand.field;
    };
    const keys = checkDeclaredKeys(asObject(entry), derivedKeys, path, throwProblem);
    const formula = parseFormula(keys, { space, spaces: this.#spaces, path, findField });
    const uses = operands.reduce((sum, operand) => sum + 1 + operand.uses, 0);
    if (uses > maxUses)
      throwProblem(path, `may use derived fields ${maxUses} times at most, also indirectly`);

    const index = space.fields.length + listDerivedNames(space, this.#declaration).indexOf(name);
    const field = { ...createDerivedField(formula, { name, index }), description: keys.description ?? null };
    this.#parsedByPath.set(path, { field, uses });
    return { field, uses };
  }
}

/** Returns a copy of a space with its `implicitFields`. All `spaces` must already have their rules. */
export function addImplicitFields(space: Space, spaces: readonly Space[]): Space {
  const canBeMasked = ({ readRule }: SpaceField): boolean =>
    readRule !== null && findShardCrossing(space.rules.get(readRule) ?? true, space, spaces) === null;
  const maskedFields = space.fields
    .filter(canBeMasked)
    .map((field) => createMaskedField(space, field, notInRows));

  const labelLookups = space.fields.flatMap((field) => {
    const target = field.references === null ? undefined : lookUpSpace(field.references, spaces);
    const lookups = target === undefined ? [] : createLabelLookups(field, target);
    return lookups.every((lookup) => findDerivedCrossing(lookup, space, spaces) === null) ? lookups : [];
  });

  const rankFields = listReadableFields(space)
    .filter(({ isOrdered }) => isOrdered)
    .map(createRankField);

  const firstIndex = space.fields.length + space.derived.length;
  const implicitFields = [...maskedFields, ...labelLookups, ...rankFields].map((field, position) => ({
    ...field,
    index: firstIndex + position,
  }));
  return { ...space, implicitFields };
}

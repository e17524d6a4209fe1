import { getFormerNameMap, toFormerField } from '../../records/model/former-names.js';
import { camelCase } from '../../records/model/names.js';
import { getRelationName, type Space, type SpaceField } from '../../records/model/space.js';
import { listHeaderStems } from '../folder/derived-names.js';
import { quoteExcerpt, type FileProblem, type LabelTarget, type OptionQuestion } from './row-file.js';

/**
 * Where the values of a column go: into one field; into a reference, by way of a label; into all fields of a composite primary key (`id`); or nowhere (`skipped`), as for
 * a field that the import cannot set.
 */
export type ColumnTarget = SpaceField | LabelTarget | 'id' | 'skipped';

export const isLabelTarget = (target: ColumnTarget): target is LabelTarget =>
  typeof target === 'object' && 'reference' in target;

/** Returns the one field that a column fills. Null for a skipped column and for a composite id. */
export function getFilledField(target: ColumnTarget): SpaceField | null {
  if (typeof target === 'string') return null;
  return isLabelTarget(target) ? target.reference : target;
}

/** Returns the name of a target in the option `columns`. */
export function formatTarget(target: Exclude<ColumnTarget, 'skipped'>): string {
  if (target === 'id') return target;
  return isLabelTarget(target) ? target.name : target.graphqlName;
}

/** Matches the `(UTC)` or `(Base64)` that the web console appends to some headers, and each character that is no letter or digit. */
const insignificantParts = /\((utc|base64)\)\s*$|[^\p{L}\p{N}]/gu;

/** Returns the same string for `First Name`, `first_name` and `firstName`. */
export const normalizeHeader = (header: string): string =>
  header.normalize('NFKD').toLowerCase().replace(insignificantParts, '');

/** Finds the derived field that a header names in any spelling. */
export const findDerivedField = ({ derived }: Space, header: string): SpaceField | undefined =>
  derived.find(({ name }) => normalizeHeader(name) === normalizeHeader(header));

/** Returns `department` for the reference `department_id`, and null for a field that is not a reference. */
const findRelationName = (field: SpaceField): string | null =>
  field.references === null ? null : getRelationName(field);

/** Lists the names of a label, also with the former names of its reference and of its unique field. The current names come last. */
function listLabelSpellings({ reference, field }: LabelTarget): readonly string[] {
  const relationNames = [toFormerField(reference), reference].map(getRelationName);
  const fieldNames = [toFormerField(field).name, field.name, field.graphqlName];
  return relationNames.flatMap((relation) => fieldNames.map((name) => `${relation}.${name}`));
}

/** Finds the field of a space that a CSV header or a key of JSON Lines names. A renamed field is also found by its former name. */
export class HeaderMatcher {
  readonly #space: Space;
  readonly #writableFields: readonly SpaceField[];
  readonly #labels: readonly LabelTarget[];
  readonly #labelsByNormalizedName = new Map<string, LabelTarget>();
  readonly #targetsByName = new Map<string, ColumnTarget>();
  readonly #targetsByNormalizedName = new Map<string, ColumnTarget>();

  constructor(space: Space, writableFields: readonly SpaceField[], labels: readonly LabelTarget[] = []) {
    this.#space = space;
    this.#writableFields = writableFields;
    this.#labels = labels.filter(({ reference }) => writableFields.includes(reference));
    for (const label of this.#labels) {
      for (const name of listLabelSpellings(label))
        this.#labelsByNormalizedName.set(normalizeHeader(name), label);
    }

    // A later name replaces an equal earlier name, so the names are added by rising priority.
    // The lowest priority goes to the former GraphQL names of renamed fields and relations.
    const { fields } = space;
    for (const [formerName, currentName] of getFormerNameMap(space)) {
      for (const field of fields) {
        const hasCurrentName = field.graphqlName === currentName || findRelationName(field) === currentName;
        if (hasCurrentName) this.#addFieldName(formerName, field);
      }
    }
    for (const field of fields) this.#addFieldName(findRelationName(field), field);
    for (const field of fields) this.#addFieldName(toFormerField(field).name, field);
    if (space.key.length > 1) this.#addName('id', 'id');
    for (const field of fields) this.#addFieldName(field.name, field);
    for (const field of fields) this.#addFieldName(field.graphqlName, field);
  }

  #addFieldName(name: string | null, field: SpaceField): void {
    if (!name) return;
    this.#addName(name, this.#writableFields.includes(field) ? field : 'skipped');
  }

  #addName(name: string, target: ColumnTarget): void {
    this.#targetsByName.set(name, target);
    this.#targetsByNormalizedName.set(normalizeHeader(name), target);
  }

  /** Returns undefined if the header names nothing in the space. */
  find(header: string): ColumnTarget | undefined {
    // `departmentTitle` is the header of an export. Other spellings, such as `department.title`, can mean a label.
    if (this.#space.derived.some(({ graphqlName }) => graphqlName === header.trim())) return 'skipped';
    const target = this.#findStored(header);
    return target === undefined && findDerivedField(this.#space, header) !== undefined ? 'skipped' : target;
  }

  #findStored(header: string): ColumnTarget | undefined {
    const normalized = normalizeHeader(header);
    const [plain, spelled, hashed] = listHeaderStems(header.trim());
    const exactTarget = this.#targetsByName.get(header.trim()) ?? this.findDerived(hashed);
    const spelledTarget = spelled === plain ? undefined : this.findDerived(spelled);
    const roughTarget =
      this.#targetsByNormalizedName.get(normalized) ?? this.#labelsByNormalizedName.get(normalized);
    // `column_3` is the third column of a file without a header, in which `3` is a value.
    const plainTarget = /^\d{0,2}$/.test(plain) ? undefined : this.findDerived(plain);
    return exactTarget ?? spelledTarget ?? roughTarget ?? plainTarget;
  }

  /** Finds the field that `adopt --files` declares for a stem, such as `column_2019` for `2019`, or `post_ref_id` for `post_id`. */
  findDerived(stem: string): ColumnTarget | undefined {
    const names = [stem, `column_${stem}`, `${stem.replace(/_id$/, '')}_ref_id`];
    return names
      .map((name) => this.#targetsByName.get(name) ?? this.#targetsByName.get(camelCase(name)))
      .find((target) => target !== undefined);
  }

  /** Like `find`, for a target in the option `columns`. There, `category.name` is a label even if a field `category_name` exists. */
  findMappedTarget(name: string): ColumnTarget | undefined {
    const label = name.includes('.') ? this.#labelsByNormalizedName.get(normalizeHeader(name)) : undefined;
    return label ?? this.find(name);
  }

  /** Lists what a column can fill, with each label behind its reference. */
  listTargetNames(): readonly string[] {
    const names = this.#writableFields.flatMap((field) => {
      const labels = this.#labels.filter(({ reference }) => reference === field);
      return [field, ...labels].map(formatTarget);
    });
    return this.#space.key.length > 1 ? ['id', ...names] : names;
  }

  askForColumns(): OptionQuestion {
    return { option: 'columns', choices: this.listTargetNames() };
  }

  describeUnknownTarget(name: string): string {
    const advice = `use one of ${this.listTargetNames().join(', ')} in --columns`;
    return `${quoteExcerpt(name)} is not a field of ${this.#space.name}, nor a unique field of a related space: ${advice}`;
  }

  /** Lists the writable fields for a message. */
  formatFieldNames(): string {
    return this.#writableFields.map(({ graphqlName }) => graphqlName).join(', ');
  }

  /**
   * Describes a header that names no field, and suggests `--ignore`. `nameToIgnore` is the value of that option for this column.
   * `allNamesToIgnore` covers all unknown columns, so that the user can skip them with one answer.
   */
  describeUnknownHeader(
    header: string,
    line: number,
    { nameToIgnore, allNamesToIgnore }: { nameToIgnore: string; allNamesToIgnore: readonly string[] },
  ): FileProblem {
    const mapFlag = `--columns ${quoteExcerpt(`${nameToIgnore}=FIELD`)}`;
    const advice = `map it to one of ${this.listTargetNames().join(', ')} with ${mapFlag}, or skip it with --ignore ${quoteExcerpt(nameToIgnore)}`;
    return {
      line,
      column: header,
      message: `${quoteExcerpt(header)} is not a field of ${this.#space.name}: ${advice}`,
      question: { option: 'ignore', choices: [allNamesToIgnore.join()] },
    };
  }
}

/** Makes a header usable in `--ignore`, which takes a comma-separated list. */
export const removeCommas = (header: string): string => header.replaceAll(',', ' ').trim();

export const describeDuplicateHeader = (
  header: string,
  earlierHeader: string,
  line: number,
): FileProblem => ({
  line,
  column: header,
  message: `${quoteExcerpt(header)} is the same field as ${quoteExcerpt(earlierHeader)} before it: remove one of them, or name the field of each with --columns`,
});

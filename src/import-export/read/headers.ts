import { formerNamesIn, formerOf } from '../../records/model/former-names.js';
import { relationNameOf, type Space, type SpaceField } from '../../records/model/space.js';
import { quote, type Problem } from './row-file.js';

/** The GraphQL names of a field, and of its relation. */
const listNames = (field: SpaceField): readonly string[] =>
  field.references === null ? [field.graphqlName] : [field.graphqlName, relationNameOf(field)];

/** What a column has: a field, the id of a composite key, or a field that the import cannot set. */
export type Target = SpaceField | 'id' | 'skipped';

/** `First Name`, `first_name` and `firstName` are the same. The console adds a note to some titles. */
export const looseName = (header: string): string =>
  header
    .normalize('NFKD')
    .toLowerCase()
    .replace(/\((utc|base64)\)\s*$|[^\p{L}\p{N}]/gu, '');

/** Finds what a header or a key stands for. */
export class Headers {
  readonly #space: Space;
  readonly #inputs: readonly SpaceField[];
  readonly #exact = new Map<string, Target>();
  readonly #loose = new Map<string, Target>();

  /** `inputs` are the fields that the import can set. */
  constructor(space: Space, inputs: readonly SpaceField[]) {
    this.#space = space;
    this.#inputs = inputs;
    const named = (nameOf: (field: SpaceField) => string | null) =>
      space.fields.map((field) => [nameOf(field), inputs.includes(field) ? field : 'skipped'] as const);
    // Of two that have a name, the later one gets it.
    const names = [
      ...[...formerNamesIn(space)].flatMap(([former, present]) =>
        named((field) => (listNames(field).includes(present) ? former : null)),
      ),
      ...named((field) => (field.references === null ? null : relationNameOf(field))),
      ...named((field) => formerOf(field).name),
      ...(space.key.length > 1 ? [['id', 'id'] as const] : []),
      ...named((field) => field.name),
      ...named((field) => field.graphqlName),
    ];
    for (const [name, target] of names) {
      if (!name) continue;
      this.#exact.set(name, target);
      this.#loose.set(looseName(name), target);
    }
  }

  find(header: string): Target | undefined {
    return this.#exact.get(header.trim()) ?? this.#loose.get(looseName(header));
  }

  isWritten(header: string): boolean {
    const target = this.find(header);
    return target !== undefined && target !== 'skipped';
  }

  /** For messages. */
  list(): string {
    return this.#inputs.map(({ graphqlName }) => graphqlName).join(', ');
  }

  /** `own` names the column for `ignore`. `all` names every unknown column, so that one answer settles them. */
  problemWithUnknown(
    header: string,
    line: number,
    { own, all }: { own: string; all: readonly string[] },
  ): Problem {
    return {
      line,
      column: header,
      message: `${quote(header)} is not a field of ${this.#space.name}: rename it to one of ${this.list()}, or skip it with --ignore ${quote(own)}`,
      question: { option: 'ignore', choices: [all.join()] },
    };
  }
}

/** The header as an answer to `ignore`, which is a list with commas. */
export const withoutCommas = (header: string): string => header.replaceAll(',', ' ').trim();

export const problemWithDuplicate = (header: string, first: string, line: number): Problem => ({
  line,
  column: header,
  message: `${quote(header)} is the same field as ${quote(first)} before it: remove one of them`,
});

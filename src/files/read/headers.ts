import { inputFieldsOf, relationNameOf, type Space, type SpaceField } from '../../records/model/space.js';
import { quote, type Problem, type ReadOptions } from './row-file.js';

/** What a column has: a field, the id of a composite key, or nothing to import. */
export type Target = SpaceField | 'id' | 'skipped';

/** `First Name`, `first_name` and `firstName` are the same. The console adds a note to some titles. */
const looseName = (header: string): string =>
  header
    .normalize('NFKD')
    .toLowerCase()
    .replace(/\((utc|base64)\)\s*$|[^\p{L}\p{N}]/gu, '');

/** Finds what a header or a key stands for. */
export class Headers {
  readonly #space: Space;
  readonly #ignored: ReadonlySet<string>;
  readonly #exact = new Map<string, Target>();
  readonly #loose = new Map<string, Target>();

  constructor(space: Space, { ignore = [] }: ReadOptions) {
    this.#space = space;
    this.#ignored = new Set(ignore.map(looseName));
    const inputs = inputFieldsOf(space);
    const named = (nameOf: (field: SpaceField) => string | null) =>
      space.fields.map((field) => [nameOf(field), inputs.includes(field) ? field : 'skipped'] as const);
    // Of two that have a name, the later one gets it.
    const names = [
      ...named((field) => (field.references === null ? null : relationNameOf(field))),
      ...named((field) => field.renamedFrom),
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
    const name = looseName(header);
    if (this.#ignored.has(name)) return 'skipped';
    return this.#exact.get(header.trim()) ?? this.#loose.get(name);
  }

  /** For messages. */
  list(): string {
    return inputFieldsOf(this.#space)
      .map(({ graphqlName }) => graphqlName)
      .join(', ');
  }

  /** `unknown` are all headers to skip, so that one answer settles them. */
  problemWithUnknown(header: string, line: number, unknown: readonly string[] = [header]): Problem {
    const names = unknown.map((name) => name.replaceAll(',', ' ').trim()).join();
    return {
      line,
      column: header,
      message: `${quote(header)} is not a field of ${this.#space.name}: rename it to one of ${this.list()}, or skip it with --ignore ${quote(header.replaceAll(',', ' '))}`,
      question: { option: 'ignore', choices: [names] },
    };
  }
}

export const problemWithDuplicate = (header: string, first: string, line: number): Problem => ({
  line,
  column: header,
  message: `${quote(header)} is the same field as ${quote(first)} before it: remove one of them`,
});

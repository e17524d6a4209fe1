import type { SeededRandom } from '../../../tools/testkit/random.js';

/* Random series of declarations of one space. Every value stands for a number, so that it can be compared in any type. */

const families = {
  number: ['unsigned', 'integer', 'number', 'double', 'decimal'],
  time: ['string', 'date', 'datetime'],
  word: ['string', 'enum'],
} as const;
const words = ['RED', 'GREEN', 'BLUE'];
const dayMs = 86_400_000;

export interface Field {
  /** The same under all its names. */
  readonly key: number;
  readonly name: string;
  readonly renamedFrom?: string | undefined;
  readonly family: keyof typeof families;
  readonly type: string;
  /** A number is the default. */
  readonly need: 'optional' | 'required' | number;
  readonly index?: 'index' | 'unique' | undefined;
  readonly state: 'declared' | 'missing' | 'removed';
}

export interface Declaration {
  /** In the singular. */
  readonly name: string;
  readonly renamedFrom?: string | undefined;
  readonly fields: readonly Field[];
}

export const declaredFields = ({ fields }: Declaration) => fields.filter(({ state }) => state === 'declared');

export function valueOf({ family, type }: Field, number: number): string | number {
  if (family === 'number') return number;
  if (family === 'word') return words[number % words.length] ?? '';
  const day = new Date(number * dayMs).toISOString().slice(0, 10);
  return type === 'datetime' ? `${day}T00:00:00Z` : day;
}

/** The same for a value in all types of its family. */
export const comparable = ({ family }: Field, value: unknown): string =>
  family === 'number' ? String(Number(value)) : String(value).slice(0, 10);

function entryOf(field: Field): object {
  const { name, renamedFrom, type, need, index } = field;
  return {
    name,
    ...(type === 'enum' ? { type: 'string', values: words } : { type }),
    ...(renamedFrom !== undefined && { renamed_from: renamedFrom }),
    ...(need === 'optional' && { is_nullable: true }),
    ...(typeof need === 'number' && { default: valueOf(field, need) }),
    ...(index !== undefined && { [index]: true }),
  };
}

/** As in config.yaml. */
export function spacesOf(declaration: Declaration, isSharded: boolean): object {
  const { name, renamedFrom, fields } = declaration;
  const removed = fields.flatMap((field) => (field.state === 'removed' ? field.name : []));
  const space = {
    fields: [{ name: 'id', type: 'unsigned' }, ...declaredFields(declaration).map(entryOf)],
    ...(renamedFrom !== undefined && { renamed_from: `${renamedFrom}s` }),
    ...(removed.length > 0 && { removed }),
    ...(isSharded && { sharding_key: ['id'] }),
  };
  return { [`${name}s`]: space };
}

export class Declarations {
  readonly #random: SeededRandom;
  readonly #isSharded: boolean;
  #count = 0;

  constructor(random: SeededRandom, isSharded: boolean) {
    this.#random = random;
    this.#isSharded = isSharded;
  }

  first(): Declaration {
    return {
      name: 'item',
      fields: Array.from({ length: 5 }, () => ({ ...this.#field(), need: 'required' })),
    };
  }

  /** Has one to four changes. The first field is never hidden. */
  after(last: Declaration): Declaration {
    const random = this.#random;
    const fields = last.fields.filter(({ state }) => state !== 'removed');
    const changed = new Set<number>();
    for (let left = random.between(1, 4); left > 0; left -= 1) {
      const [field] = random.next() < 0.2 ? [] : fields.splice(random.between(0, fields.length - 1), 1);
      const next = field === undefined ? this.#field() : changed.has(field.key) ? field : this.#change(field);
      changed.add(next.key);
      fields.splice(
        random.between(0, fields.length),
        0,
        next.key === 1 ? { ...next, state: 'declared' } : next,
      );
    }
    if (random.next() > 0.15) return { ...last, fields };
    return { name: `item${(this.#count += 1)}pen`, renamedFrom: last.name, fields };
  }

  #field(): Field {
    const key = (this.#count += 1);
    const family = this.#random.pick(['number', 'number', 'time', 'word'] as const);
    const [type, need] = [
      this.#random.pick(families[family]),
      this.#random.pick<Field['need']>(['optional', key]),
    ];
    return {
      key,
      name: `field${key}`,
      family,
      type,
      need,
      index: this.#random.pick([undefined, 'index']),
      state: 'declared',
    };
  }

  #change(field: Field): Field {
    const random = this.#random;
    const number = (this.#count += 1);
    if (field.state === 'missing')
      return { ...field, state: random.pick(['declared', 'declared', 'removed']) };
    const canBeUnique = !this.#isSharded && field.family !== 'word' && typeof field.need !== 'number';
    const changes: [Partial<Field>, ...Partial<Field>[]] = [
      { name: `field${number}`, renamedFrom: field.name },
      { renamedFrom: undefined, index: field.index === undefined ? 'index' : undefined },
      { type: random.pick(families[field.family]) },
      { type: random.pick(families[field.family]) },
      { need: random.pick(['optional', 'required']) },
      { need: number, index: field.index && 'index' },
      { index: canBeUnique ? 'unique' : 'index' },
      { state: random.pick(['missing', 'removed']) },
    ];
    return { ...field, ...random.pick(changes) };
  }
}

import type { Column, Random } from '../../reads/sales.js';

/* Random requests for the spaces of reads/sales.ts. Each uses few fields, so that most writes must not concern it. */

const enumOf = ({ name }: Column) => name.replace(/[A-Z]/g, '_$&').toUpperCase();

export const words = ['night', 'Night train', 'träin', 'slow boat', 'boat trade'];
export const saleCount = 40;

export class SaleRequests {
  readonly #random: Random;
  readonly #columns: readonly Column[];

  /** All columns have an index. */
  constructor(random: Random, columns: readonly Column[]) {
    [this.#random, this.#columns] = [random, columns];
  }

  /** `cursorsOf` resolves to the cursors of all rows of a list. */
  async query(cursorsOf: (args: string) => Promise<readonly string[]>): Promise<string> {
    const random = this.#random;
    const [filter, size] = [`filter: { ${this.#filter(2)} }`, random.of([1, 2, 3, 8])];
    const args = `${filter} orderBy: ${this.#order()}`;
    const info = random.of(['', '', 'pageInfo { hasNextPage hasPreviousPage endCursor }']);
    const page = `{ nodes ${this.#selection()} ${info} }`;
    const end = `${random.of(['first', 'last'])}: ${size}`;
    const withCursors = async () => {
      const cursors = await cursorsOf(args);
      const sides = cursors.length === 0 ? [] : random.of([['after'], ['before'], ['after', 'before']]);
      return `{ sales(${args} ${end} ${sides.map((side) => `${side}: "${random.of(cursors)}"`).join(' ')}) ${page} }`;
    };
    return random.of<() => Promise<string> | string>([
      withCursors,
      withCursors,
      withCursors,
      () => `{ sales(${args} ${end}) ${page} }`,
      () => `{ sales(${args} first: ${size} offset: ${random.between(1, 6)}) ${page} }`,
      () => `{ sales(${filter}) { totalCount } }`,
      () => `{ sales(${filter}) { ${this.#groups()} } }`,
      () => `{ sale(id: ${this.#id()}) ${this.#selection()} }`,
      () => `{ shops(filter: { sales: { ${this.#filter(1)} } }) { nodes { name } } }`,
      () => `{ shops(first: 3) { nodes { sales(${args} ${end}) ${page} } } }`,
    ])();
  }

  mutation(): string {
    if (this.#random.next() < 0.25) return this.upsert(this.#id());
    const value = this.#value(this.#random.of(this.#columns));
    return `mutation { updateSale(input: { id: ${this.#id()} ${value} }) { sale { id } } }`;
  }

  upsert(id: number): string {
    const values = this.#columns.map((column) => this.#value(column));
    return `mutation { upsertSale(input: { id: ${id} ${values.join(' ')} }) { wasAdded } }`;
  }

  #value(column: Column): string {
    const isNull = column.declared['is_nullable'] === true && this.#random.next() < 0.2;
    return `${column.name}: ${isNull ? 'null' : this.#literal(column)}`;
  }

  #id(): number {
    return this.#random.between(1, saleCount);
  }

  #literal({ declared, draw }: Column): string {
    const value = draw(this.#random);
    return 'values' in declared ? String(value).replace('-', '_') : JSON.stringify(value);
  }

  #selection(): string {
    const names = this.#random.some(this.#columns, 4).map(({ name }) => name);
    return `{ id ${names.join(' ')} ${this.#random.of(['', '', 'shop { name }'])} }`;
  }

  #order(): string {
    const random = this.#random;
    const fields = [...new Set([random.of(this.#columns), ...random.some(this.#columns, 1)].map(enumOf))];
    return (random.next() < 0.15 ? ['ID'] : fields).reduceRight(
      (thenBy, field) => `{ field: ${field}, direction: ${random.of(['ASC', 'DESC'])}, thenBy: ${thenBy} }`,
      'null',
    );
  }

  #groups(): string {
    // Sums of other floats depend on the order of the rows.
    const summed = this.#random.of(this.#columns.filter(({ totals }) => totals === 'exact'));
    const by = this.#random.of(this.#columns.filter(({ declared }) => declared.type !== 'datetime'));
    const total = this.#random.of(['sum', 'average', 'min', 'max']);
    // A group has any spelling of its text: which one can change when a bucket moves.
    const value = 'collation' in by.declared ? '' : `by { ${by.name} }`;
    return `groups(by: [${enumOf(by)}]) { count ${value} ${total} { ${summed.name} } }`;
  }

  #filter(depth: number): string {
    const random = this.#random;
    const inner = () => `{ ${this.#filter(depth - 1)} }`;
    const conditions = () =>
      random
        .some(this.#columns, 2)
        .map((column) => this.#condition(column))
        .join(' ');
    const nested = [
      () => `not: ${inner()}`,
      () => `or: [${inner()}, ${inner()}]`,
      () => `and: [${inner()}, ${inner()}]`,
      () => `shop: { name: { ${random.of(['eq', 'ne'])}: "Shop ${random.of([1, 2, 9])}" } }`,
      () => `search: "${random.of(words).slice(0, random.between(3, 9))}"`,
    ];
    return depth > 0 && random.next() < 0.45 ? random.of(nested)() : conditions();
  }

  #condition(column: Column): string {
    const { name, declared, totals } = column;
    const [a, b] = [this.#literal(column), this.#literal(column)];
    const isText = declared.type === 'string' && !('values' in declared);
    const part = () => JSON.stringify(Array.from(String(column.draw(this.#random)))[0]);
    const choices = [
      `eq: ${a}`,
      `ne: ${a}`,
      ...(declared.type === 'boolean' ? [] : [`in: [${a}, ${b}]`]),
      ...(declared['is_nullable'] === true ? [`isNull: ${this.#random.of([true, false])}`] : []),
      ...(totals === undefined ? [] : [`gt: ${a}`, `lte: ${a}`, `gte: ${a}, lt: ${b}`]),
      ...(isText ? [`startsWith: ${part()}`, `contains: ${part()}`] : []),
    ];
    return `${name}: { ${this.#random.of(choices)} }`;
  }
}

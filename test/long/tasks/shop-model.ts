import * as fc from 'fast-check';
import { z } from 'zod';

/* Generated filters and writes for each-filters.test.ts, and a model that tells which carts match. */

export const cartIds = [1, 2, 3, 4, 5, 6];

/** A change without `row` is a removal. */
export const changesSchema = z.array(
  z.object({
    space: z.enum(['owners', 'carts', 'items', 'visits']),
    id: z.number(),
    row: z.array(z.number()).optional(),
  }),
);
export type Change = z.infer<typeof changesSchema>[number];

interface Cart {
  readonly id: number;
  readonly prices: readonly number[];
  readonly owner: { readonly level: number; readonly cartCount: number };
}

interface CartFilter {
  readonly input: object;
  readonly matches: (cart: Cart) => boolean;
}

export class Shop {
  readonly #latestChanges = new Map<string, Change>();

  apply(change: Change): void {
    this.#latestChanges.set(`${change.space} ${change.id}`, change);
  }

  matches(id: number, filter: CartFilter): boolean {
    const carts = this.#listRows('carts');
    const ownerId = carts.find(([cartId]) => cartId === id)?.[1];
    const level = this.#listRows('owners').find((owner) => owner[0] === ownerId)?.[1];
    if (level === undefined) return false;

    const cartCount = carts.filter((cart) => cart[1] === ownerId).length;
    const items = this.#listRows('items').filter(([, cartId]) => cartId === id);
    return filter.matches({ id, prices: items.map(([, , price = 0]) => price), owner: { level, cartCount } });
  }

  #listRows(name: Change['space']): readonly (readonly number[])[] {
    return [...this.#latestChanges.values()].flatMap(({ space, row }) =>
      space === name && row ? [row] : [],
    );
  }
}

const sum = (numbers: readonly number[]) => numbers.reduce((total, number) => total + number, 0);

const listConditions = (lte: number): readonly CartFilter[] => [
  { input: { id: { lte: lte + 3 } }, matches: ({ id }) => id <= lte + 3 },
  { input: { size: { lte } }, matches: ({ prices }) => prices.length <= lte },
  { input: { total: { lte } }, matches: ({ prices }) => sum(prices) <= lte },
  { input: { ownerLevel: { lte } }, matches: ({ owner }) => owner.level <= lte },
  { input: { items: {} }, matches: ({ prices }) => prices.length > 0 },
  { input: { items: { price: { lte } } }, matches: ({ prices }) => prices.some((price) => price <= lte) },
  { input: { owner: { level: { lte } } }, matches: ({ owner }) => owner.level <= lte },
  { input: { owner: { cartCount: { gt: lte } } }, matches: ({ owner }) => owner.cartCount > lte },
];

const negate = ({ input, matches }: CartFilter): CartFilter => ({
  input: { not: input },
  matches: (cart) => !matches(cart),
});
const intersect = (parts: readonly CartFilter[]): CartFilter => ({
  input: { and: parts.map(({ input }) => input) },
  matches: (cart) => parts.every(({ matches }) => matches(cart)),
});
const unite = (parts: readonly CartFilter[]): CartFilter => ({
  input: { or: parts.map(({ input }) => input) },
  matches: (cart) => parts.some(({ matches }) => matches(cart)),
});

function combine(parts: fc.Arbitrary<CartFilter>): fc.Arbitrary<CartFilter> {
  const pairs = fc.tuple(parts, parts);
  return fc.oneof(parts, parts.map(negate), pairs.map(intersect), pairs.map(unite));
}

const conditions = fc.constantFrom(...[0, 1, 2].flatMap(listConditions));
export const filters = combine(combine(conditions));

const itemIds = fc.integer({ min: 1, max: 8 });
export const itemWrites = fc
  .tuple(itemIds, fc.constantFrom(...cartIds), fc.nat(3))
  .map((row): Change => ({ space: 'items', id: row[0], row }));
export const shopWrites = fc.oneof(
  itemWrites,
  itemIds.map((id): Change => ({ space: 'items', id })),
  fc.tuple(fc.constantFrom(1, 2), fc.nat(3)).map((row): Change => ({ space: 'owners', id: row[0], row })),
);

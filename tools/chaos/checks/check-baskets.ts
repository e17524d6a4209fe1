import { z } from 'zod';
import type { Check } from './check.js';

/* Each transaction keeps the total of a basket equal to the prices of its goods. So the parts of one answer must agree. */

/** Builds a query whose parts need separate calls: the baskets, their goods, the basket of each good, the counts, and the groups. */
export const buildBasketQuery = (consistency: 'LEADER' | 'REPLICA'): string => `{
  topology { term leader { name } }
  baskets(read: { consistency: ${consistency} }) {
    answeredBy
    nodes { id total goods { totalCount nodes { price basket { total } } } }
    groups { sum { total } }
  }
}`;

const goodSchema = z.object({ price: z.number(), basket: z.object({ total: z.number() }) });
const basketSchema = z.object({
  id: z.string(),
  total: z.number(),
  goods: z.object({ totalCount: z.number(), nodes: z.array(goodSchema) }),
});

export const basketAnswerSchema = z.object({
  topology: z.object({ term: z.number(), leader: z.object({ name: z.string() }).nullable() }),
  baskets: z.object({
    answeredBy: z.string(),
    nodes: z.array(basketSchema),
    groups: z.tuple([z.object({ sum: z.object({ total: z.coerce.number() }) })]),
  }),
});

export type BasketAnswer = z.infer<typeof basketAnswerSchema>;
type Basket = z.infer<typeof basketSchema>;

const addUp = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** Compares the parts of each answer, and counts the answers. */
export class BasketComparison {
  readonly #problems: string[] = [];
  readonly #terms = new Set<number>();
  readonly #counts = { baskets: 0, lists: 0, onLeaders: 0, onFollowers: 0 };

  compare({ topology, baskets }: BasketAnswer): void {
    const contradiction = findContradiction(baskets);
    if (contradiction !== null)
      this.#problems.push(
        `in one answer of ${baskets.answeredBy} in term ${topology.term}, ${contradiction}`,
      );
    if (baskets.nodes.length === 0) return;

    this.#counts.baskets += baskets.nodes.length;
    this.#counts.lists += 1;
    if (topology.leader === null) return;
    this.#terms.add(topology.term);
    this.#counts[baskets.answeredBy === topology.leader.name ? 'onLeaders' : 'onFollowers'] += 1;
  }

  noteFailure(problem: string): void {
    this.#problems.push(problem);
  }

  /** `writeCount` is the number of acknowledged writes to the baskets. */
  toCheck(writeCount: number): Check {
    const { baskets, lists, onLeaders, onFollowers } = this.#counts;
    const compared = `${baskets} parents with their children, and ${lists} lists with their groups`;
    const places = `${onLeaders} on leaders and ${onFollowers} on followers, in ${this.#terms.size} terms`;
    return {
      name: 'relations',
      examined: Math.min(onLeaders, onFollowers, writeCount),
      basis: `${compared}: ${places}, during ${writeCount} writes`,
      problems: this.#problems,
    };
  }
}

function findContradiction({ nodes, groups }: BasketAnswer['baskets']): string | null {
  for (const basket of nodes) {
    const contradiction = findContradictionInBasket(basket);
    if (contradiction !== null) return `basket ${basket.id} ${contradiction}`;
  }
  const listed = addUp(nodes.map(({ total }) => total));
  const grouped = groups[0].sum.total;
  return listed === grouped ? null : `the baskets add up to ${listed}, but their group has ${grouped}`;
}

function findContradictionInBasket({ total, goods }: Basket): string | null {
  const prices = addUp(goods.nodes.map(({ price }) => price));
  if (prices !== total) return `has the total ${total}, but its goods cost ${prices}`;
  if (goods.nodes.length !== goods.totalCount)
    return `lists ${goods.nodes.length} goods, but counts ${goods.totalCount}`;
  const other = goods.nodes.find(({ basket }) => basket.total !== total);
  if (other !== undefined) return `has the total ${total}, but ${other.basket.total} as the parent of a good`;
  return null;
}

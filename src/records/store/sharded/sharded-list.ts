import type { BucketRouter } from '../../../shards/bucket-router.js';
import { BucketSet } from '../../../shards/bucket-set.js';
import { Scatter, type Answer, type Question } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import { Row } from '../../model/row.js';
import {
  pageRequestOf,
  type ListReply,
  type ListRequest,
  type PageReply,
  type PageRequest,
} from '../../protocol/reads.js';
import type { Read, Results } from '../../query/read.js';
import {
  assertCanContinue,
  mergePages,
  type Call,
  type List,
  type ListOptions,
  type Part,
  type Run,
} from '../lists.js';
import type { ShardReader } from '../shard-reader.js';
import { positionsAround, positionsOf } from './list-positions.js';
import { MergeOrder } from './merge-order.js';
import { modeOnShard } from './shard-mode.js';

interface Options extends ListOptions {
  readonly router: BucketRouter;
  readonly readerOf: (shard: Shard) => ShardReader;
  /** The only one that can have matching rows, or null. */
  readonly bucket: number | null;
}

/** The calls for one list of a sharded space. Its parts cover each bucket once. */
export class ShardedList implements List {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  async start<Request extends ListRequest, Reply extends ListReply>(
    request: Request,
    call: Call<Request, Reply>,
  ): Promise<readonly (Part<Request, Reply> & Answer<Reply>)[]> {
    const { router, bucket } = this.#options;
    const partsOf = (
      sent: Request,
      answers: readonly Answer<Reply>[],
    ): (Part<Request, Reply> & Answer<Reply>)[] =>
      answers.map((answer) => ({
        ...answer,
        request: sent,
        resume: async (next) => {
          assertCanContinue(this.#options, answer.result);
          return partsOf(next, await this.#scatter(next, call).some(answer.buckets, answer.shard));
        },
      }));
    const scatter = this.#scatter(request, call);
    const answers =
      bucket === null
        ? scatter.all()
        : scatter.some(BucketSet.range(bucket, bucket), router.map.ownerOf(bucket));
    return partsOf(request, await answers);
  }

  async page(read: Read<'page'>): Promise<Results['page']> {
    const { operation, bucket } = this.#options;
    const [request, order] = [pageRequestOf(read), new MergeOrder(read)];
    const call: Call<PageRequest, PageReply> = (shard, sent, mode) =>
      shard.page({ space: read.space, request: sent }, mode, operation);
    const first = await this.start(request, call);
    const [one] = first;
    if (one === undefined) throw new TypeError('A list without a reply');

    const merge = async (runs: readonly Run[]): Promise<Run> => {
      const keys = runs.map((run) =>
        run.map((entry) =>
          entry instanceof Row ? order.keyOf(entry) : order.parseKey(entry.result.scannedTo),
        ),
      );
      // Each run has at most one entry that is no row.
      const limit = read.limit + runs.length;
      const question = { shard: one.shard, buckets: true, needsLeader: false } as const;
      const places =
        (first.some(({ result }) => result.isCollated) ? null : order.sort(keys.flat())) ??
        (await this.#ask({ ...withoutBudget(request), limit, merge: keys }, call, question)).merged;
      if (places === undefined) throw new TypeError('A reply without an order');
      const entries = runs.flat();
      return places.flatMap((place) => entries[place] ?? []);
    };
    const position = async () =>
      bucket === null
        ? positionsOf(first)
        : positionsAround(one, await this.#scatter({ ...withoutBudget(request), limit: 1 }, call).all());
    const nodes = new Set(first.map(({ result }) => result.answeredBy));
    const rows = await mergePages(first, read.limit, merge);
    return { rows, answeredBy: [...nodes].toSorted().join(', '), position };
  }

  #scatter<Request extends ListRequest, Reply extends ListReply>(
    request: Request,
    call: Call<Request, Reply>,
  ): Scatter<Reply> {
    const { router, operation } = this.#options;
    return new Scatter(router, operation, (question) => this.#ask(request, call, question));
  }

  #ask<Request extends ListRequest, Reply>(request: Request, call: Call<Request, Reply>, question: Question) {
    const { router, readerOf, mode } = this.#options;
    const { shard, buckets } = question;
    return call(readerOf(shard), { ...request, buckets }, modeOnShard(mode, question, router));
  }
}

const withoutBudget = ({ budget: _, ...request }: PageRequest): PageRequest => request;

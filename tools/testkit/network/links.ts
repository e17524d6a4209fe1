import type { Address } from '../../../src/base/address.js';
import { LinkProxy } from './link-proxy.js';

const keyOf = (from: string, to: string): string => `${from} -> ${to}`;

/** A proxy for each pair of a process and a node that it connects to. */
export class Links {
  readonly #proxies: ReadonlyMap<string, LinkProxy>;

  readonly #refusalListeners: Set<(node: string) => void>;

  private constructor(proxies: readonly LinkProxy[], refusalListeners: Set<(node: string) => void>) {
    this.#refusalListeners = refusalListeners;
    this.#proxies = new Map(proxies.map((proxy) => [keyOf(proxy.from, proxy.to), proxy]));
  }

  /** No proxy listens yet. */
  static between(options: {
    /** Processes other than nodes; replies to them can be dropped. */
    readonly clients: readonly string[];
    readonly nodes: ReadonlyMap<string, Address>;
    /** One for each link. */
    readonly ports: readonly number[];
  }): Links {
    const { clients, nodes, ports } = options;
    const listeners = new Set<(node: string) => void>();
    const ends = [...clients, ...nodes.keys()].flatMap((from) =>
      [...nodes].filter(([to]) => to !== from).map(([to, target]) => ({ from, to, target })),
    );
    return new Links(
      ends.map((end, index) => {
        const port = ports[index];
        if (port === undefined) throw new Error(`${ends.length} links need as many ports`);
        const carries = clients.includes(end.from) ? 'iproto' : 'bytes';
        const onRefused = () => listeners.forEach((listener) => listener(end.to));
        return new LinkProxy({ ...end, port, carries, onRefused });
      }),
      listeners,
    );
  }

  /** Calls back when a node refuses connections; `acceptTo` must follow when it accepts them again. */
  onRefused(listener: (node: string) => void): void {
    this.#refusalListeners.add(listener);
  }

  get all(): readonly LinkProxy[] {
    return [...this.#proxies.values()];
  }

  get(from: string, to: string): LinkProxy {
    const proxy = this.#proxies.get(keyOf(from, to));
    if (proxy === undefined) throw new Error(`There is no link from ${from} to ${to}`);
    return proxy;
  }

  /** Blocks both directions between two processes, for the connections of both. */
  async partition(one: string, other: string): Promise<void> {
    await Promise.all(this.#between(one, other).map((proxy) => proxy.partition('to', 'from')));
  }

  /** Blocks everything from one process to another, for the connections of both. */
  async partitionOneWay(from: string, to: string): Promise<void> {
    await Promise.all(
      this.#between(from, to).map((proxy) => proxy.partition(proxy.from === from ? 'to' : 'from')),
    );
  }

  delay(one: string, other: string, delayMs: number): void {
    for (const proxy of this.#between(one, other)) proxy.delay(delayMs);
  }

  heal(one: string, other: string): void {
    for (const proxy of this.#between(one, other)) proxy.heal();
  }

  healAll(): void {
    for (const proxy of this.all) proxy.heal();
  }

  /** To be called when the node accepts connections. */
  async acceptTo(node: string): Promise<void> {
    await Promise.all(this.#leadingTo(node).map((proxy) => proxy.accept()));
  }

  /** To be called when the process of the node has exited. */
  refuseTo(node: string): void {
    for (const proxy of this.#leadingTo(node)) proxy.refuse();
  }

  stop(): void {
    for (const proxy of this.all) proxy.stop();
  }

  #leadingTo(node: string): readonly LinkProxy[] {
    return this.all.filter(({ to }) => to === node);
  }

  #between(one: string, other: string): readonly LinkProxy[] {
    return this.all.filter(
      ({ from, to }) => (from === one && to === other) || (from === other && to === one),
    );
  }
}

import type { Reply } from '../../../src/tarantool/reply.js';

type Values = readonly unknown[] | null;
type Entry = readonly [
  space: string,
  number: number,
  at: number,
  kind: string,
  previous?: Values,
  row?: Values,
];

/** What read/changes.lua promises for one space. A wait ends only with a change. */
export class FakeChangeLog {
  entries: Entry[] = [['', 1, 1.8e15, 'reset']];
  #waiting: (() => void)[] = [];

  get position(): readonly [number: number, at: number] {
    const [, number = 0, at = 0] = this.entries.at(-1) ?? [];
    return [number, at];
  }

  append(previous: Values, row: Values): void {
    const [number, at] = this.position;
    this.entries.push(['', number + 1, at + 1000, 'change', previous, row]);
    for (const wake of this.#waiting.splice(0)) wake();
  }

  async read({ from = Infinity, wait }: { readonly from?: number; readonly wait?: number }): Promise<Reply> {
    if (wait !== undefined && from === this.position[0])
      await new Promise<void>((wake) => this.#waiting.push(wake));
    const [start, ...entries] = this.entries.filter(([, number]) => number >= from).slice(0, 501);
    return {
      status: 'ok',
      start: start?.slice(1, 3) ?? this.position,
      entries,
      bytes: JSON.stringify(entries).length,
    };
  }
}

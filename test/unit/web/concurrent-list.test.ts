import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ConcurrentList, type ListEntry } from '../../../web/concurrent-list.js';

const toEntries = (contents: ReadonlyMap<string, string>): readonly ListEntry<null>[] =>
  Array.from(contents, ([id, content]) => ({ id, content, value: null }));

const isTyped = (content: string) => content.startsWith('typed');

/** Pages that share one stored list. */
function createStorage(initial: Readonly<Record<string, string>>) {
  let stored = toEntries(new Map(Object.entries(initial)));
  let copyCount = 0;

  function openPage() {
    const list = new ConcurrentList(stored, () => `copy${++copyCount}`);
    const own = new Map(stored.map(({ id, content }) => [id, content]));
    /** Changes an entry, or removes it if `content` is null. */
    function write(id: string, content: string | null): void {
      if (content === null) own.delete(id);
      else own.set(id, content);
      stored = list.merge(toEntries(own), stored);
    }
    return { own, write };
  }
  return { openPage, listContents: () => stored.map(({ content }) => content).toSorted() };
}

test('an entry that two pages change in turns is kept once for each page', () => {
  const { openPage, listContents } = createStorage({ a: 'old' });
  const [left, right] = [openPage(), openPage()];
  for (const round of [1, 2, 3]) {
    left.write('a', `left ${round}`);
    right.write('a', `right ${round}`);
  }
  expect(listContents()).toEqual(['left 3', 'right 3']);
});

test('a removed entry does not return, unless another page has changed it', () => {
  const { openPage, listContents } = createStorage({ a: 'A', b: 'B', c: 'C' });
  const [left, right] = [openPage(), openPage()];
  left.write('a', null);
  right.write('b', 'changed');
  left.write('b', null);
  expect(listContents()).toEqual(['C', 'changed']);
});

test('two first visits store their examples once', () => {
  const { openPage, listContents } = createStorage({});
  const [left, right] = [openPage(), openPage()];
  left.write('a', 'example');
  right.write('b', 'example');
  left.write('c', 'typed');
  expect(listContents()).toEqual(['example', 'typed']);
});

test('whatever three pages do, the last text that each has typed into an open entry is stored', async () => {
  const step = fc.record({ page: fc.nat(2), id: fc.constantFrom('a', 'b', 'c'), removes: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const { openPage, listContents } = createStorage({ a: 'old A', b: 'old B' });
      const pages = [openPage(), openPage(), openPage()];
      for (const [index, { page, id, removes }] of steps.entries())
        pages[page]?.write(id, removes ? null : `typed ${index}`);

      const shown = pages.flatMap(({ own }) => [...own.values()]);
      expect(listContents().filter(isTyped)).toEqual(shown.filter(isTyped).toSorted());
    }),
  );
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { bundledProgram } from '../../../../tools/testkit/bundled-program.js';
import { Subscriber } from '../../../../tools/testkit/subscriber.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { needs } from '../../../support/needs.js';
import { patience } from '../project.js';
import { books, rowCount, useRebuiltProject } from './rebuilt-project.js';

const ids = Array.from({ length: rowCount }, (_, index) => String(index + 1));

const withSizes = (values: readonly string[]) =>
  books({ code: { index: true }, size: { values, ordered: true } }, 'text:any? size:string?');

describe('across the swap of a rebuild', needs('Tarantool 3'), () => {
  const project = useRebuiltProject({ names: ['a1'] });
  const { beginRelease, lua, readId, release, send } = project;

  test('an export and a cursor continue, and have each row once', async () => {
    await release(books({}, 'text:any?'));
    await lua(`for id = 1, ${rowCount} do
      box.space.books:update(id, {{'=', 'text', ('x'):rep(6000)}})
    end`);
    const { complete } = await beginRelease(books({ title: { index: true } }, 'text:any?'));
    const formerId = await readId();
    const { books: firstPage } = await send('{ books(first: 2) { pageInfo { endCursor } } }');
    // Its 15 MB are more than the sockets take, so the export waits for the client.
    const response = await fetch(new URL('/export/books.csv', project.gateway().url));
    expect(response.status).toBe(200);

    await complete();

    expect(await readId()).not.toBe(formerId);
    const [, ...lines] = (await response.text()).trimEnd().split('\r\n');
    expect(lines.map((line) => line.split(',')[0])).toEqual(ids);
    const nextPage = await send(
      `{ books(first: 1, after: "${firstPage.pageInfo.endCursor}") { nodes { id } } }`,
    );
    expect(nextPage).toEqual({ books: { nodes: [{ id: '3' }] } });
  });

  test('the command export continues too, and does not hold up the release', async () => {
    const environment = { ...process.env, CLUSTER_CONFIG: project.cluster().definition.path };
    const command = spawn(process.execPath, [bundledProgram, 'export', 'books'], { env: environment });
    onTestFinished(() => void command.kill('SIGKILL'));
    const exited = once(command, 'exit');
    // The pipe fills, so the command waits until its output is read.
    await once(command.stdout, 'readable');

    const formerId = await readId();
    const { complete } = await beginRelease(
      books({ title: { index: true }, code: { index: true } }, 'text:any?'),
    );
    expect(await complete()).not.toContain('Waiting for the end of a command');
    expect(await readId()).not.toBe(formerId);

    const [, ...lines] = (await text(command.stdout)).trimEnd().split('\r\n');
    expect(lines.map((line) => line.split(',')[0])).toEqual(ids);
    expect(await exited).toEqual([0, null]);
  });

  test('an export that sorts by an ordered enum ends if a release changes that order', async () => {
    await release(withSizes(['S', 'L']));
    const response = await fetch(
      new URL('/export/books.csv?order-by={"field":"SIZE"}', project.gateway().url),
    );
    expect(response.status).toBe(200);
    await release(withSizes(['L', 'S']));
    await expect(response.text()).rejects.toThrow('terminated');
  });

  test('64 clients increment one row exactly, and a live query shows the result', async () => {
    const live = Subscriber.live([project.gateway().url], 'query @live { book(id: 1) { pages } }', {});
    onTestFinished(() => live.stop());
    const { complete } = await beginRelease(books({ pages: { index: true } }, 'text:any?'));
    const ending = new AbortController();
    let pages = 1;
    async function keepIncrementing(): Promise<void> {
      while (!ending.signal.aborted) {
        await send('mutation { updateBook(input: { id: 1, increment: { pages: 1 } }) { bookmark } }');
        pages += 1;
      }
    }
    const clients = Array.from({ length: 64 }, keepIncrementing);

    await Promise.all([complete().finally(() => ending.abort()), ...clients]);

    expect(await lua('return box.space.books.index.pages:min(...).id', pages)).toBe(1);
    const isCurrent = () => JSON.stringify(live.events.at(-1) ?? null).includes(`"pages":${pages}}`);
    await waitFor('the live query has the last value', isCurrent, patience);
  });
});

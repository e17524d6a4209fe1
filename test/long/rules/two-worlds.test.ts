import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { scaleCases } from '../../support/full-size.js';
import { seed as firstSeed } from '../../support/setup/seed.js';
import { RequestGenerator } from './generated-requests.js';
import { hiddenRows, operations, randomOf, spaces, visibleRows, type Rows } from './worlds.js';

/* Two databases that differ only in hidden rows and fields answer every request alike, on real nodes. */

/** Replaces all rows, or with `only_hidden` those with an even id that no request has added. */
const replaceRows = `local all, only_hidden = ...
  for name, rows in pairs(all) do
    for _, row in ipairs(box.space[name]:select()) do
      if not only_hidden or (row[1] % 2 == 0 and row[1] < 100) then box.space[name]:delete(row[1]) end
    end
    for _, row in ipairs(rows) do box.space[name]:replace(row) end
  end`;

async function startWorld() {
  const cluster = await TestCluster.start({ names: ['a1'], adjust: withSettings({ spaces }) });
  onTestFinished(() => cluster.stop());
  await mkdir(join(cluster.directory, 'operations'));
  await writeFile(join(cluster.directory, 'operations/own.js'), operations);
  const gateway = await startWithTokens(cluster, { FEDERATION: 'on', MAX_COST: '1000000' });
  onTestFinished(() => gateway.stop());
  const [ann, admin] = await Promise.all([
    gateway.as({ sub: 'ann' }),
    gateway.as({ sub: 'root' }, 'rows:all'),
  ]);
  await waitFor('the spaces are served', async () => (await ann.codesOf('{ summary(id: 1) }')).length === 0);
  return {
    ann,
    admin,
    replace: (rows: Rows, onlyHidden: boolean) => cluster.evaluate('a1', replaceRows, rows, onlyHidden),
  };
}

type World = Awaited<ReturnType<typeof startWorld>>;

type Events = readonly unknown[];

const selections = { member: 'login score secret', note: 'title memberId', team: 'title' };

/** Resolves to the function that ends the subscriptions of ann, and resolves to their events. */
async function listen({ ann, replace }: World): Promise<() => Promise<readonly Events[]>> {
  const subscriptions = await Promise.all(
    Object.entries(selections).map(async ([one, selection]) => {
      const { data } = await ann.post<{ list: { changesCursor: string } }>(
        `{ list: ${one}s { changesCursor } }`,
      );
      const after = JSON.stringify(data?.list.changesCursor);
      return ann.subscribe(
        `subscription { ${one}Changed(after: ${after}) { kind id ${one} { ${selection} } previous { ${selection} } } }`,
      );
    }),
  );
  return async () => {
    await replace(
      { teams: [[99, 'end', true]], members: [[99, 'ann', null, 0, 0]], notes: [[99, 'end', 'ann', true]] },
      true,
    );
    await waitFor('the last events arrive', () =>
      subscriptions.every(({ events }) => /"99"|EXPIRED/.test(JSON.stringify(events))),
    );
    await Promise.all(subscriptions.map((subscription) => subscription.stop()));
    return subscriptions.map(({ events }) => events);
  };
}

/**
 * A subscription that a related change ends drops the events that it has not sent yet, and their number depends on timing.
 * So if both subscriptions have expired, only the events that both had time to send are compared.
 */
function limitToSentByBoth(events: Events, others: Events = []): Events {
  const haveExpired = events.at(-1) === 'CURSOR_EXPIRED' && others.at(-1) === 'CURSOR_EXPIRED';
  return haveExpired ? events.slice(0, Math.min(events.length, others.length) - 1) : events;
}

test('every request gets the same response in both, also beside a caller that sees everything', async () => {
  const worlds = await Promise.all([startWorld(), startWorld()]);
  const seen = { codes: new Set<string>(), rows: 0, differences: 0, events: 0 };
  for (let seed = firstSeed; seed < firstSeed + scaleCases(15); seed += 1) {
    const hidden = [1_000, 2_000].map((offset) => randomOf(offset + seed));
    const inBoth = <T>(act: (world: World, random: (typeof hidden)[number]) => Promise<T>) =>
      Promise.all(worlds.map((world, at) => act(world, hidden[at] ?? randomOf(0))));
    await inBoth((world, random) => world.replace(visibleRows(randomOf(seed), random), false));
    const finishers = await inBoth(listen);
    const generator = new RequestGenerator(randomOf(seed));
    const cursors: string[] = [];
    for (let step = 0; step < 80; step += 1) {
      if (step % 20 === 0) await inBoth((world, random) => world.replace(hiddenRows(random), true));
      const isMutation = step % 4 === 3;
      const request = isMutation ? generator.mutation() : generator.query(cursors);
      const [ofAdmin, [first, second]] = await Promise.all([
        isMutation ? [] : inBoth(({ admin }) => admin.post(request)),
        inBoth(({ ann }) => ann.post(request)),
      ]);
      expect(second, `seed ${seed}: ${request}`).toEqual(first);
      const text = JSON.stringify(first);
      cursors.push(...(text.match(/(?<="endCursor":")[^"]+/g) ?? []));
      for (const { extensions } of first?.errors ?? []) seen.codes.add(extensions.code);
      seen.rows += text.split('"id"').length - 1;
      seen.differences += Number(JSON.stringify(ofAdmin[0]) !== JSON.stringify(ofAdmin[1]));
    }
    const [first = [], second = []] = await Promise.all(finishers.map((finish) => finish()));
    expect(
      second.map((events, at) => limitToSentByBoth(events, first[at])),
      `seed ${seed}: events`,
    ).toEqual(first.map((events, at) => limitToSentByBoth(events, second[at])));
    seen.events += JSON.stringify(first).split('"kind"').length - 1;
  }
  // The requests have reached rows and rules, and the worlds do differ.
  expect([...seen.codes].toSorted()).toEqual([
    'BAD_USER_INPUT',
    'MEMBER_FORBIDDEN',
    'MEMBER_NOT_FOUND',
    'NOTE_CHANGED',
    'NOTE_FORBIDDEN',
    'NOTE_NOT_FOUND',
    'TRANSACTION_ABORTED',
  ]);
  expect(seen.rows).toBeGreaterThan(scaleCases(1_000));
  expect(seen.differences).toBeGreaterThan(scaleCases(300));
  expect(seen.events).toBeGreaterThan(scaleCases(60));
});

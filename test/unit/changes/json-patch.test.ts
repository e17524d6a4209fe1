import * as fc from 'fast-check';
import jsonPatch from 'fast-json-patch';
import { expect, test, vi } from 'vitest';
import { PatchedResults } from '../../../src/client/socket/patched-results.js';
import { createJsonPatch } from '../../../src/graphql/live/json-patch.js';
import { PatchEncoder } from '../../../src/graphql/live/patch-encoder.js';
import { Dice } from '../../support/dice.js';

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

/** Makes every patch shorter than its result. */
const padding = 'x'.repeat(20_000);
const toResult = (data: unknown): string => JSON.stringify({ data, extensions: { padding } });

function listOperations(before: unknown, after: unknown): unknown {
  return JSON.parse(createJsonPatch(toResult(before), toResult(after)) ?? 'null');
}

const awkwardKeys = [
  '',
  'a/b',
  '~0',
  '~1',
  '~',
  '"',
  '\\',
  'x\\',
  '-',
  '0',
  '7',
  'length',
  'ж',
  '\ud800',
  '"}],{',
];
const awkwardValues = [
  '"',
  '\\',
  '\\"',
  '\\\\',
  '],[',
  '},{"',
  '\n',
  '',
  1,
  12,
  1e21,
  2 ** 63,
  -1e-7,
  null,
  true,
];

function drawValue(dice: Dice, keys: readonly string[], depth: number): unknown {
  const drawPart = () => drawValue(dice, keys, depth - 1);
  const kind = depth <= 0 ? 'scalar' : dice.pick(['scalar', 'list', 'list', 'object', 'object'] as const);
  if (kind === 'list') return dice.repeat(0, depth === 1 ? 25 : 5, drawPart);
  if (kind === 'object') return Object.fromEntries(dice.someOf(keys, 0, 4).map((key) => [key, drawPart()]));
  // A long value makes it worthwhile to change its neighbors instead of replacing their parent.
  return dice.chance(0.3) ? String(dice.between(0, 30)).repeat(90) : dice.oneOf(awkwardValues);
}

/** Returns a similar value: with items that are changed, removed, added, repeated or moved, or with other keys. */
function drawChange(dice: Dice, keys: readonly string[], value: unknown): unknown {
  if (typeof value !== 'object' || value === null || dice.chance(0.05)) return drawValue(dice, keys, 1);
  const change = (part: unknown) => (dice.chance(0.3) ? drawChange(dice, keys, part) : part);
  if (!Array.isArray(value)) {
    const entries = Object.entries(value).map(([key, part]) => [key, change(part)]);
    return Object.fromEntries(dice.chance(0.1) ? dice.someOf(entries, 1, 4) : entries);
  }

  const items = value.map(change);
  const drawIndex = () => dice.between(0, items.length);
  for (let count = dice.between(0, 4); count > 0; count -= 1) {
    const moved = items.splice(drawIndex(), dice.between(0, 2));
    const inserted = dice.oneOf([moved, moved, [], [...moved, ...moved], [drawValue(dice, keys, 2)]]);
    items.splice(drawIndex(), 0, ...inserted);
  }
  return dice.chance(0.05) ? dice.shuffle(items) : items;
}

/** Successive results of one query. */
const histories = (keys: readonly string[]) =>
  fc.noBias(fc.nat()).map((seed) => {
    const dice = new Dice(seed);
    const values: unknown[] = [dice.repeat(0, 12, () => drawValue(dice, keys, 3))];
    while (values.length < 4) values.push(drawChange(dice, keys, values.at(-1)));
    return values.map(toResult);
  });

test('an independent implementation of RFC 6902 gets each result from its patch', async () => {
  const usedOperations = new Set<string>();
  const property = fc.property(histories(awkwardKeys), ([before = '', after = '']) => {
    const patch: jsonPatch.Operation[] = JSON.parse(createJsonPatch(before, after) ?? '[]');
    for (const { op } of patch) usedOperations.add(op);
    const { newDocument } = jsonPatch.applyPatch(JSON.parse(before), patch, true);
    expect(JSON.stringify(newDocument)).toBe(after);
  });
  await fc.assert(property, { numRuns: 80 });
  expect(usedOperations).toEqual(new Set(['add', 'remove', 'replace', 'move']));
});

test('the client gets each result exactly, and changes no earlier result', async () => {
  const property = fc.property(histories([...awkwardKeys, '__proto__', 'constructor']), (results) => {
    const encode = new PatchEncoder().openStream();
    const client = new PatchedResults();
    const received = results.map((result) => client.read(JSON.parse(encode(result))));
    expect(received.map((result) => JSON.stringify(result))).toEqual(results);
  });
  await fc.assert(property, { numRuns: 40 });
});

const toMessage = (id: number) => ({
  id: String(id),
  body: `Message ${id} of a channel in which all users write a sentence or two`,
  author: { name: `User ${id % 7}` },
  reactions: { nodes: range(id % 3).map((user) => ({ userId: String(user), emoji: '+1' })) },
  replyCount: id % 4,
});
const toPage = (newest: number) => ({ nodes: range(50).map((index) => toMessage(newest - index)) });

test('a new row at the top of a full page is one addition and one removal', () => {
  expect(listOperations(toPage(100), toPage(101))).toEqual([
    { op: 'remove', path: '/data/nodes/49' },
    { op: 'add', path: '/data/nodes/0', value: toMessage(101) },
  ]);
});

const toEntry = (id: number, time: string) => ({ channel: { id, name: `The channel ${id}`, time } });

test('a changed row without an id at its top level is moved', () => {
  const before = range(20).map((id) => toEntry(id, '2026-01-01T10:00:00.000Z'));
  const after = [toEntry(12, '2026-01-02T11:00:00.000Z'), ...before.toSpliced(12, 1)];
  expect(listOperations(before, after)).toEqual([
    { op: 'replace', path: '/data/12/channel/time', value: '2026-01-02T11:00:00.000Z' },
    { op: 'move', path: '/data/0', from: '/data/12' },
  ]);
});

test('a row that goes to the end is one move', () => {
  const { nodes } = toPage(100);
  expect(listOperations(nodes, [...nodes.slice(1), nodes[0]])).toEqual([
    { op: 'move', path: '/data/49', from: '/data/0' },
  ]);
});

test('rows that have all changed and shifted are changed, not sent again', () => {
  const after = toPage(101).nodes.map((node) => ({ ...node, replyCount: 9 }));
  const patch = createJsonPatch(toResult(toPage(100).nodes), toResult(after)) ?? '';
  expect(patch.match(/replyCount/g)).toHaveLength(50);
  expect(patch.match(/"body"/g)).toHaveLength(1);
});

test('a result is sent whole if it is short, quite different or huge, or gains or loses errors', () => {
  const data = toPage(100);
  const failed = { errors: [{ message: 'Failed' }], data };
  const huge = 'x'.repeat(2 ** 21);
  const others = [{ data: range(900) }, { data: 1 }, { data: 2 }, { data: [huge, 1] }, { data: [huge, 2] }];
  const results = [{ data }, failed, { data }, { data, extensions: { isSnapshot: false } }, ...others];
  const encode = new PatchEncoder().openStream();
  const isWhole = results.map((result) => JSON.stringify(result)).map((text) => encode(text) === text);
  expect(isWhole).not.toContain(false);
});

const nest = (value: number) =>
  `{"data":${'['.repeat(50_000)}${value}${']'.repeat(50_000)},"a":"${padding}"}`;

test('a long list in a new order, and a deeply nested value, are replaced', () => {
  const shuffled = new Dice(1).shuffle(range(5_000));
  expect(listOperations(range(5_000), shuffled)).toEqual([{ op: 'replace', path: '/data', value: shuffled }]);

  expect(createJsonPatch(nest(1), nest(2))).toMatch(
    /^\[\{"op":"replace","path":"\/data[/0]*","value":\[+2\]+\}\]$/,
  );
});

test('subscribers with the same base share one comparison, and a subscriber that has skipped a result gets its own', () => {
  const compare = vi.fn(createJsonPatch);
  const encoder = new PatchEncoder(compare);
  const [first = '', second = '', third = ''] = [100, 101, 102].map((newest) => toResult(toPage(newest)));
  const subscribers = range(6).map(() => ({ encode: encoder.openStream(), client: new PatchedResults() }));
  const send = (result: string, receivers: typeof subscribers) =>
    receivers.map(({ encode, client }) => JSON.stringify(client.read(JSON.parse(encode(result)))) === result);

  const everyOther = subscribers.filter((_, index) => index % 2 === 0);
  const areRight = [send(first, subscribers), send(second, everyOther), send(third, subscribers)];
  expect(areRight.flat()).not.toContain(false);
  expect(compare).toHaveBeenCalledTimes(3);
});

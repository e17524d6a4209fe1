import { expect, test, vi } from 'vitest';
import { parseChatArguments } from '../../../../tools/bench/chat/arguments.js';
import { ChatModel, type View, channelIds, senderId } from '../../../../tools/bench/chat/model.js';
import { renderPeerRatios } from '../../../../tools/bench/chat/report.js';
import type { MessageCost } from '../../../../tools/bench/chat/scenarios.js';
import { Screen } from '../../../../tools/bench/chat/screen.js';
import { type Usage, computeCostOfOne } from '../../../../tools/bench/chat/usage.js';

const page: View = { name: 'page', channelId: channelIds.team };

function openScreen(view: View) {
  const model = new ChatModel(1_000);
  const screen = new Screen(model, 'u0', view);
  const read = () => model.read('u0', view);
  screen.receive(read());
  screen.verify();
  return { screen, read, send: () => model.addNextMessage(channelIds.team, senderId) };
}

test('ten of the online users watch the team, and no online user is in the channel of offline users', () => {
  const model = new ChatModel(300);
  const online = model.userIds.slice(0, 480);
  expect(online.filter((id) => model.chooseChannel(id) === channelIds.team)).toHaveLength(10);
  expect(online.filter((id) => model.listMembers(channelIds.offline).includes(id))).toEqual([]);
});

test.each<[View, number]>([
  [{ name: 'sidebar' }, 5],
  [page, 5],
  [{ name: 'mentions' }, 1],
])('%j shows a message only in its own state or a later one', (view, expectedCount) => {
  const { screen, read, send } = openScreen(view);
  const onShown = vi.fn();
  const earlier = read();
  for (let sent = 0; sent < 5; sent += 1) screen.expect(send(), onShown);

  screen.receive(earlier);
  expect([onShown.mock.calls.length, screen.isWaiting]).toEqual([0, true]);
  screen.receive(read());
  expect([onShown.mock.calls.length, screen.isWaiting]).toEqual([expectedCount, false]);
  expect(screen.verify()).toBeNull();
});

test('a missing result is a problem, and so is a wrong result that a right one has followed', () => {
  const { screen, read, send } = openScreen(page);
  send();
  expect(screen.verify()).toContain('the page of u0 is');

  screen.receive(read().slice(1));
  screen.receive(read().slice(2));
  screen.receive(read());
  expect(screen.verify()).toContain('the page of u0 is');
});

const createUsage = (elapsedMs: number, cpuMs: number, bytes: number): Usage => ({
  elapsedMs,
  cpuMs: new Map([['gateway', cpuMs]]),
  bytes,
});

test('the cost of a message excludes what the idle servers use in the same time', () => {
  const cost = computeCostOfOne(createUsage(4_000, 280, 1_400), createUsage(1_000, 20, 100), 10);
  expect(cost).toMatchObject({ cpuMs: new Map([['gateway', 20]]), bytes: 100 });
});

const createSide = (name: string, usage: Usage) => {
  const cost: MessageCost = { scenario: 'team', usage, lastScreenMs: 100, idle: usage };
  return { name, costs: [cost] };
};

test('the ratios to the peer are judged by their targets', () => {
  const gateway = createSide('this gateway', createUsage(1, 40, 9_000));
  expect(renderPeerRatios(gateway, createSide('Zero', createUsage(1, 100, 3_000)))).toContain(
    'CPU time 0.40 (target: at most 0.5, met), bytes 3.00 (target: at most 2, MISSED)',
  );
});

test('the steady rate has 480 users, unless a number is given', () => {
  expect(parseChatArguments(['--chat'])).toMatchObject({
    userCount: 200,
    rateUserCount: 480,
    rateMs: 30_000,
  });
  expect(parseChatArguments(['--chat', '--users=20'])).toMatchObject({ userCount: 20, rateUserCount: 20 });
});

import { expect, test } from 'vitest';
import type { NodeStatus, ReplicationLinkStatus } from '../../../src/tarantool/node-status.js';
import { parseNews } from './notation.js';
import { Play } from './play.js';

/** A word in the notation of the scenarios, or such a word with more of the status, and the duration of its poll. */
type News = string | readonly [word: string, more: Partial<NodeStatus> & { readonly waitedMs?: number }];

/** Node 1 leads term 5. Each news comes 100 ms after the last. Returns the events that follow. */
function tell(news: readonly News[]): string[] {
  const play = new Play();
  play.step('1:L5 2:F5>1 3:F5>1');
  for (const item of news) {
    if (typeof item === 'string') {
      play.step(item);
      continue;
    }
    const [word, { waitedMs = 0, ...status }] = item;
    const asOf = word.startsWith('~') ? 0 : play.state.revision;
    const observation = { ...parseNews(word.replace('~', ''), asOf), waitedMs };
    play.step('+0');
    if (observation.kind !== 'answered') play.observe(observation);
    else play.observe({ ...observation, status: { ...observation.status, ...status } });
  }
  const events = play.events.slice(1);
  return events.map(({ kind, term, cause, leaderlessMs }) =>
    [kind, `t${term}`, cause, leaderlessMs ?? []].flat().join(' '),
  );
}

function linkTo(peer: string): ReplicationLinkStatus {
  const stream = { status: 'follow', lagSeconds: 0, idleSeconds: 0.1, message: null };
  return { peer, upstream: stream, downstream: stream };
}

const transfer = { handover: { term: 5, cause: 'transferred' } } as const;

test.each<[string, readonly News[], readonly string[]]>([
  ['a closed connection is a death', ['1:D', '2:F5>0', '2:L6'], ['LOST t5 died', 'ELECTED t6 died 200']],
  ['a death needs no witness if there is none', ['2:D 3:D 1:D'], ['LOST t5 died']],
  ['a restart between two polls is a death', [['1:F5>0', { bootId: 'next' }]], ['LOST t5 died']],
  [
    'a leader that keeps its term has not died',
    ['1:D', '2:F5>1', '1:L5'],
    ['LOST t5 died', 'ELECTED t5 silent 200'],
  ],
  [
    'a silence counts from the last answer',
    ['1:L5', '+900 1:X', '2:L6'],
    ['LOST t5 silent', 'ELECTED t6 silent 1100'],
  ],
  [
    'a silent leader is lost also if it is replaced before its poll times out',
    ['1:L5', '+800 2:L6'],
    ['LOST t5 silent', 'ELECTED t6 silent 900'],
  ],
  [
    'a frozen leader that answers once more before it is deposed was silent',
    ['+800', ['1:L5', { waitedMs: 900 }], '1:F6>0', '2:L6'],
    ['LOST t5 silent', 'ELECTED t6 silent 1200'],
  ],
  [
    'a frozen leader that refuses a write before it answers its poll was silent',
    ['+700 1:R', ['~1:L5ro', { waitedMs: 800 }], '1:L5'],
    ['LOST t5 silent', 'ELECTED t5 silent 1000'],
  ],
  [
    'a silence from which the leader has recovered does not count',
    ['+800', ['1:L5', { waitedMs: 900 }], '+5000 1:L5', '1:F5>0', '2:L6'],
    ['LOST t5 quorum-lost', 'ELECTED t6 quorum-lost 100'],
  ],
  [
    'the wait for a lost quorum counts',
    ['+1000', ['1:L5', { stalledMs: 450 }], '1:F5>0', '2:L6'],
    ['LOST t5 quorum-lost', 'ELECTED t6 quorum-lost 650'],
  ],
  [
    'a leader that steps down while it has its quorum has resigned',
    [['1:F5>0', { replication: [linkTo('2')] }]],
    ['LOST t5 resigned'],
  ],
  [
    'a leader that its successor still hears was not silent',
    [['2:L6', { replication: [linkTo('1')] }]],
    ['LOST t5 resigned', 'ELECTED t6 resigned 0'],
  ],
  [
    'a refused write waits for the status that explains it',
    ['1:R', '3:F5>1', ['1:L5ro', { readOnlyReason: 'transfer' }], '2:L6'],
    ['LOST t5 transferred', 'ELECTED t6 transferred 300'],
  ],
  ['a transfer that is over has no loss', [['2:L6', transfer]], ['ELECTED t6 transferred 0']],
  [
    'a transfer in an earlier term explains nothing',
    [['2:L6', transfer], '2:D', '3:L7'],
    ['ELECTED t6 transferred 0', 'LOST t6 died', 'ELECTED t7 died 100'],
  ],
  [
    'a closed connection is a shutdown if another node says so',
    ['1:D', ['2:F5>0', { handover: { term: 5, cause: 'shut-down' } }]],
    ['LOST t5 shut-down'],
  ],
])('%s', (_, news, events) => {
  expect(tell(news)).toEqual(events);
});

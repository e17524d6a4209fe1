import { expect, test } from 'vitest';
import { BasketComparison, type BasketAnswer } from '../../../../tools/chaos/checks/check-baskets.js';
import { judge } from '../../../../tools/chaos/checks/check.js';

function buildAnswer(answeredBy: string, { price = 3, totalCount = 2, parentTotal = 5, grouped = 5 } = {}) {
  const goods = [2, price].map((each) => ({ price: each, basket: { total: parentTotal } }));
  const nodes = [{ id: '1', total: 5, goods: { totalCount, nodes: goods } }];
  return {
    topology: { term: 2, leader: { name: 'a' } },
    baskets: { answeredBy, nodes, groups: [{ sum: { total: grouped } }] },
  } satisfies BasketAnswer;
}

function judgeAnswers(answers: readonly BasketAnswer[], writeCount = 9) {
  const comparison = new BasketComparison();
  for (const answer of answers) comparison.compare(answer);
  return judge(comparison.toCheck(writeCount));
}

test('answers of the leader and of a follower pass if their parts agree', () => {
  expect(judgeAnswers([buildAnswer('a'), buildAnswer('b')])).toMatchObject({
    hasPassed: true,
    basis: expect.stringContaining('1 on leaders and 1 on followers'),
  });
});

test.each([
  [{ price: 4 }, 'basket 1 has the total 5, but its goods cost 6'],
  [{ totalCount: 3 }, 'basket 1 lists 2 goods, but counts 3'],
  [{ parentTotal: 6 }, 'basket 1 has the total 5, but 6 as the parent of a good'],
  [{ grouped: 6 }, 'the baskets add up to 5, but their group has 6'],
])('an answer with %j contradicts itself', (change, problem) => {
  const { problems } = judgeAnswers([buildAnswer('a'), buildAnswer('b', change)]);
  expect(problems).toEqual([`in one answer of b in term 2, ${problem}`]);
});

test.each([
  ['an answer of a follower', ['a'], 9],
  ['an answer of the leader', ['b'], 9],
  ['a write', ['a', 'b'], 0],
])('the check fails without %s', (_, nodes, writeCount) => {
  const answers = nodes.map((node) => buildAnswer(node));
  expect(judgeAnswers(answers, writeCount).problems).toEqual(['nothing was examined']);
});

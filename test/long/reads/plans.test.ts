import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { useProject } from '../releases/project.js';

/*
 * The plans of a node for an issue tracker. Organization 1 has 6,000 issues, and each of the 20 others has 200. User n is
 * a member of organization n. Each issue has one comment.
 */

const inOrg = { org_id: { references: 'orgs' } };
const { lua } = useProject(
  {
    orgs: { fields: fieldsOf('id:unsigned name:string') },
    members: {
      fields: fieldsOf('id:unsigned org_id:unsigned user_id:unsigned', {
        ...inOrg,
        user_id: { index: true },
      }),
    },
    issues: {
      indexes: [
        ['org_id', 'day'],
        ['org_id', 'status'],
      ],
      fields: fieldsOf('id:unsigned org_id:unsigned day:unsigned status:unsigned votes:unsigned', inOrg),
    },
    comments: {
      indexes: [['issue_id', 'day']],
      fields: fieldsOf('id:unsigned issue_id:unsigned day:unsigned', {
        issue_id: { references: 'issues' },
        day: { index: true },
      }),
    },
  },
  { names: ['instance001'] },
);

beforeAll(() =>
  lua(`
    for id = 1, 21 do box.space.orgs:insert({id, 'Org'}) box.space.members:insert({id, id, id}) end
    for last = 500, 10000, 500 do
      box.atomic(function()
        require('records.catalog.triggers').skip_transaction()
        for id = last - 499, last do
          box.space.issues:insert({id, id <= 4000 and 2 + id % 20 or 1, id, id % 3, id * 7919 % 10007})
          box.space.comments:insert({id, id, id})
        end
      end)
    end
    -- With this clock, no read reaches a time limit.
    local passed = 0
    require('clock').thread = function() passed = passed + 1e-7 return passed end`),
);

const related = (space: string, by: string, filter: object) => ({
  $related: [{ space, by, is_list: space === 'members', filter }],
});
const issuesOf = (user: number) =>
  related('orgs', 'org_id', related('members', 'org_id', { user_id: { eq: user } }));
const commentsOf = (user: number) => related('issues', 'issue_id', issuesOf(user));
const newest = { kind: 'page', order: 'day', descending: true, limit: 2, select: ['id'] };
const forOrgs = (...values: number[]) => ({ space: 'issues', each: { field: 'org_id', values } });

const explain = async (read: object) =>
  Object(await lua(`return records.pages({op = 'read', reads = {...}, explain = true}).answers[1]`, read));

test.each([
  {
    name: 'a rule with few related rows becomes the prefix of a compound index',
    read: { ...newest, space: 'issues', access: issuesOf(2) },
    plan: 'scan issues by [org_id =, day, id]',
    results: [[[4000], [3980]]],
    maxSteps: 10,
  },
  {
    name: 'a rule that depends on the parent is tested once for each parent',
    read: { ...newest, ...forOrgs(1, 2), access: issuesOf(1) },
    plan: 'test related orgs for each parent, scan issues by [org_id = each, day, id]',
    results: [[[10_000], [9999]], []],
    maxSteps: 12,
  },
  {
    name: 'a filter for a hidden parent reads no row',
    read: { ...newest, space: 'issues', filter: { org_id: { eq: 1 } }, access: issuesOf(2) },
    plan: 'read no issues',
    results: [[]],
    maxSteps: 5,
  },
  {
    name: 'the comments of a small organization are joined from its issues',
    read: { ...newest, space: 'comments', access: commentsOf(2) },
    plan: 'collect comments by [issue_id = each, day, id] of issues, sort',
    results: [[[4000], [3980]]],
    maxSteps: 700,
  },
  {
    name: 'the comments of a large organization are scanned in their order',
    read: { ...newest, space: 'comments', access: commentsOf(1) },
    plan: 'scan comments by [day, id], test related issues',
    results: [[[10_000], [9999]]],
    maxSteps: 20,
  },
  {
    name: 'an empty range of another index ends a long scan',
    read: { ...newest, ...forOrgs(1), order: 'id', filter: { day: { gt: 20_000 } } },
    plan: 'collect issues by [org_id =, day range, id], test day, sort',
    results: [[]],
    maxSteps: 600,
  },
  {
    name: 'an order without an index keeps the best rows of one scan',
    read: { ...newest, space: 'issues', order: 'votes', select: ['votes'] },
    plan: 'scan issues by [id], sort',
    results: [[[10_006], [10_005]]],
    maxSteps: 10_001,
  },
])('$name', async ({ read, plan, results, maxSteps }) => {
  const answer = await explain(read);
  expect(answer).toMatchObject({ plan, results });
  expect(answer.examined).toBeLessThanOrEqual(maxSteps);
});

test('the many related rows that were found for one parent also serve the next', async () => {
  const filter = {
    $related: [{ space: 'comments', by: 'issue_id', is_list: true, filter: { day: { lte: 501 } } }],
  };
  expect(await explain({ ...newest, ...forOrgs(1, 1), filter })).toMatchObject({ results: [[], []] });
});

test('under a rule, the advice for an order begins with the reference that the rule fixes', async () => {
  expect(await explain({ ...newest, space: 'issues', order: 'votes', access: issuesOf(1) })).toMatchObject({
    plan: 'scan issues by [org_id =, id], sort',
    missing_index: { fields: ['org_id', 'votes'], is_order: true },
  });
});

test('an index counts the rows and groups under a rule', needs('Tarantool 3'), async () => {
  const count = { kind: 'count', ...forOrgs(1, 2), access: issuesOf(1) };
  expect(await explain(count)).toMatchObject({
    plan: expect.stringContaining('count issues in'),
    results: [6000, 0],
  });

  const answer = await explain({ ...count, groups: { by: [{ field: 'status' }] } });
  expect(answer.plan).toBe('count issues in [org_id =, status, id]');
  expect(answer.results[0].map((group: readonly unknown[]) => group[1])).toEqual([2000, 2000, 2000]);
});

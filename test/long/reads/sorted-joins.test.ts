import * as fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

/* A page of the comments of one team's issues, where no index has the comments of a team in order. */

const issueCount = 300;
/** The other team has the first and the last comments of each order, so that no scan of that order fills a page. */
const foreignCommentCount = 2_000;

const { lua, send } = useProject(
  {
    issues: { fields: fieldsOf('id:unsigned team:unsigned', { team: { index: true } }) },
    comments: {
      indexes: [
        ['issue_id', 'votes'],
        ['issue_id', 'price'],
        ['issue_id', 'weight'],
      ],
      fields: fieldsOf('id:unsigned issue_id:unsigned votes:integer? price:decimal weight:double', {
        issue_id: { references: 'issues' },
      }),
    },
  },
  { names: ['instance001'] },
);

/** Each tenth id is too large for the quick lookups. */
const toIssueId = (number: number) => (number % 10 === 0 ? 2 ** 40 + number : number);
const foreignIssueId = issueCount + 1;

interface Comment {
  readonly id: number;
  readonly issueId: number;
  readonly votes: number | null;
  /** Stored as the last digits of a decimal, which a double cannot tell apart. */
  readonly price: number;
  readonly weight: number;
}

const drawnComments = fc.array(
  fc.record({
    issueId: fc.integer({ min: 1, max: issueCount }).map(toIssueId),
    votes: fc.option(fc.integer({ min: -30, max: 30 }), { freq: 100 }),
    price: fc.nat(999),
    weight: fc.integer({ min: -500, max: 500 }).map((eighths) => eighths / 8),
  }),
  { maxLength: 900, size: 'max' },
);

const replaceComments = `local comments = ...
  box.space.comments:truncate()
  box.atomic(function()
    for _, comment in ipairs(comments) do
      local price = require('decimal').new(('1000000000000000000.%06d'):format(comment.price + 100000))
      local weight = require('ffi').cast('double', comment.weight)
      box.space.comments:insert({comment.id, comment.issueId, comment.votes, price, weight})
    end
  end)`;

function storeComments(own: readonly Comment[]): Promise<unknown> {
  const foreign = Array.from({ length: foreignCommentCount }, (_, index): Comment => {
    const isFirst = index % 2 === 0;
    const extreme = isFirst ? -5_000 : 5_000;
    const id = isFirst ? index + 1 : 100_000 + index;
    return { id, issueId: foreignIssueId, votes: extreme, price: extreme, weight: extreme };
  });
  return lua(replaceComments, [...own, ...foreign]);
}

const withIds = (comments: readonly Omit<Comment, 'id'>[]): Comment[] =>
  comments.map((comment, index) => ({ ...comment, id: 10_000 + index }));

type SortField = 'id' | 'votes' | 'price' | 'weight';

async function readIds(field: SortField, direction: string, first: number): Promise<number[]> {
  const { comments } = await send(`{
    comments(filter: { issue: { team: { eq: 1 } } }, first: ${first}, orderBy: { field: ${field.toUpperCase()}, direction: ${direction} }) {
      nodes { id }
    }
  }`);
  return comments.nodes.map(({ id }: { id: string }) => Number(id));
}

beforeAll(async () => {
  const issues = Array.from({ length: issueCount }, (_, index) => [toIssueId(index + 1), 1]);
  const insert =
    'box.atomic(function(rows) for _, row in ipairs(rows) do box.space.issues:insert(row) end end, ...)';
  await lua(insert, [...issues, [foreignIssueId, 2]]);
});

test('a page has the first rows of all issues, also with ties, nulls, and issues without rows', async () => {
  const property = fc.property(drawnComments, fc.integer({ min: 1, max: 40 }), async (drawn, first) => {
    const comments = withIds(drawn);
    await storeComments(comments);
    for (const field of ['id', 'votes', 'price', 'weight'] as const) {
      const toNumber = (comment: Comment) => comment[field] ?? Number.MIN_SAFE_INTEGER;
      const ids = comments.toSorted((a, b) => toNumber(a) - toNumber(b)).map(({ id }) => id);
      expect(await readIds(field, 'ASC', first)).toEqual(ids.slice(0, first));
      expect(await readIds(field, 'DESC', first)).toEqual(ids.toReversed().slice(0, first));
    }
  });
  await fc.assert(property, { numRuns: 25 });
});

test('a page opens a cursor only for the issues whose rows it can have', async () => {
  const comments = Array.from({ length: issueCount }, (_, index) => {
    return { issueId: toIssueId(index + 1), votes: index, price: 0, weight: 0 };
  });
  await storeComments(withIds(comments));
  await lua(`
    local scans = require('records.read.scans')
    local open = scans.open
    scans.open = function(...)
      rawset(_G, 'cursor_count', (rawget(_G, 'cursor_count') or 0) + 1)
      return open(...)
    end`);

  expect(await readIds('votes', 'ASC', 3)).toEqual([10_000, 10_001, 10_002]);
  expect(await lua('return cursor_count')).toBeLessThan(issueCount / 4);
});

import { expect } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import type { TestCluster } from '../../../support/cluster.js';

export const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'title', type: 'string' },
  { name: 'body', type: 'string', default: 'blank page' },
];

/** Resolves to the name of the one index of words that a node has for a space, when it has all words. */
export const waitForIndex = (cluster: TestCluster, node: string, space = 'articles'): Promise<unknown> =>
  waitFor(
    `${node} has the index of ${space}`,
    () =>
      cluster.evaluate(
        node,
        `local name, word_indexes = ..., require('records.catalog.word_indexes')
        local index = #(word_indexes.all()[name] or {}) == 1 and word_indexes.find({name = name}, {})
        local has_work = index and (word_indexes.has_pending(index) or word_indexes.has_stale(index))
        return index and not word_indexes.is_truncated(index) and not has_work and index.name`,
        space,
      ),
    { timeoutMs: 280_000 },
  );

/** Fails unless the index of the articles has exactly the words of their rows, which must be plain. */
export async function expectExactIndex(cluster: TestCluster, node: string, numbers = [2, 3]): Promise<void> {
  const differences = await cluster.evaluate(
    node,
    `local name, numbers = ...
    local entries, differences = {}, {}
    local rows = box.space.articles:select({}, {limit = 1e6})
    local stored_entries = box.space[name]:select({}, {limit = 1e6})
    local yield_if_due = require('records.storage.garbage').pacer()
    for _, row in ipairs(rows) do
        yield_if_due()
        for _, number in ipairs(numbers) do
            for word in (row[number] ~= nil and row[number] or 'blank page'):lower():gmatch('%w+') do entries[word .. ' ' .. row[1]] = true end
        end
    end
    for _, entry in ipairs(stored_entries) do
        yield_if_due()
        local text = entry[1] .. ' ' .. entry[2]
        differences[#differences + 1], entries[text] = not entries[text] and 'surplus ' .. text or nil, nil
    end
    for text in pairs(entries) do table.insert(differences, 'missing ' .. text) end
    return table.concat(differences, ', '):sub(1, 200)`,
    await waitForIndex(cluster, node),
    numbers,
  );
  expect(differences).toBe('');
}

export const searchOf = (text: string): string =>
  `{ articles(filter: { search: "${text}" }) { totalCount nodes { id } } }`;

export const pageOf = (...ids: readonly number[]) => ({
  articles: { totalCount: ids.length, nodes: ids.map((id) => ({ id: String(id) })) },
});

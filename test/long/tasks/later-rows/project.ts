import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import type { TestGateway } from '../../../support/gateway.js';
import { probeSource, type TaskProbe } from '../../../support/task-probe.js';

/* Spaces with each kind of key, and tasks that copy or remove their rows. */

const withKey = (key: string) => ({ fields: fieldsOf(`${key} label:string`) });

export const spaces = {
  serials: withKey('id:unsigned'),
  numbers: withKey('id:unsigned'),
  uuids: withKey('id:uuid'),
  slugs: withKey('id:string'),
  pairs: { ...withKey('name:string day:datetime'), key: ['name', 'day'] },
};
export type SpaceName = keyof typeof spaces;

/** Return the key for a new row. A given key falls anywhere among the keys of the other rows. */
const keyMakers: Readonly<Record<SpaceName, () => object>> = {
  serials: () => ({}),
  numbers: () => ({ id: String(Number.parseInt(randomUUID().replace('-', '').slice(0, 12), 16)) }),
  uuids: () => ({}),
  slugs: () => ({ id: `é:${randomUUID()}` }),
  pairs: () => ({ name: randomUUID(), day: '2026-01-31T12:00:00.250Z' }),
};
export const spaceNames = Object.keys(spaces).filter((name): name is SpaceName => name in spaces);

export const createRow = (space: SpaceName, label: string) => ({ ...keyMakers[space](), label });

const declareTasks = (space: SpaceName) => `
export const ${space}AsCaller = (kinds.${space}AsCaller = declare('${space}', 'caller'));
export const ${space}AsTask = (kinds.${space}AsTask = declare('${space}', 'task'));`;

/** A task removes each row, unless the probe returns a row to add or to upsert. */
export const operations = `
import { mutation, t, task } from 'employee-gateway';
${probeSource}
const kinds = {};
const declare = (space, as) => task(
  { as, each: { space }, writes: [space], isolation: 'none', retryForMs: 60000, onDone: (counts, _db, run) => probe('done', counts, run) },
  async ({ row }, db, run) => {
    const { add, upsert } = (await probe('visit', row, run)) ?? {};
    if (add) db[space].add(add);
    else if (upsert) db[space].upsert(upsert);
    else db[space].remove(row.id);
  },
);
${spaceNames.map(declareTasks).join('')}
export const write = mutation(
  {
    args: { space: t.string, rows: t.json, kind: t.optional(t.string), at: t.optional(t.dateTime) },
    returns: t.boolean,
    writes: ${JSON.stringify(spaceNames)},
  },
  ({ space, rows, kind, at }, db) => {
    if (kind) kinds[space + kind].enqueue(db, {}, { at: at ?? undefined });
    for (const row of rows) db[space].add(row);
    return true;
  },
);`;

interface WriteOptions {
  readonly rows?: readonly object[];
  readonly kind?: 'AsCaller' | 'AsTask';
  readonly at?: string;
}

/** Adds rows and enqueues a task, in one transaction. */
export const write = (gateway: TestGateway, space: SpaceName, options: WriteOptions) =>
  gateway.ask(
    'mutation ($space: String!, $rows: JSON!, $kind: String, $at: DateTime) { write(space: $space, rows: $rows, kind: $kind, at: $at) }',
    { space, rows: [], ...options },
  );

export const createRows = (space: SpaceName, label: string, count: number) =>
  Array.from({ length: count }, () => createRow(space, label));

export async function countRows(gateway: TestGateway, space: SpaceName, label: string): Promise<number> {
  const data = await gateway.ask(`{ rows: ${space}(filter: { label: { eq: "${label}" } }) { totalCount } }`);
  return z.object({ rows: z.object({ totalCount: z.number() }) }).parse(data).rows.totalCount;
}

/** Resolves to the number of visits for each label, when the task has passed its last row. */
export async function waitForVisits(probe: TaskProbe): Promise<Record<string, number>> {
  await probe.waitForCalls('done', 1);
  const counts: Record<string, number> = {};
  for (const { input } of probe.listCalls('visit')) {
    const label = String(input['label']);
    counts[label] = (counts[label] ?? 0) + 1;
  }
  return counts;
}

type Evaluate = (chunk: string) => Promise<unknown>;

export const pause = `require('records.tasks.pause').begin()`;
export const resume = `require('records.tasks.pause').finish()`;

export const waitUntilIdle = (lua: Evaluate) =>
  waitFor(
    'no task is left',
    () => lua(`return box.space['records.tasks']:pairs():all(function(task) return task.kind == '' end)`),
    { timeoutMs: 30_000 },
  );

export const waitUntilMarksAreFreed = (lua: Evaluate) =>
  waitFor('the marks are freed', () => lua(`return box.space['records.later_rows']:len() == 0`), {
    timeoutMs: 30_000,
  });

export const removeAllRows = `box.begin()
  for _, name in ipairs({'${spaceNames.join("', '")}'}) do
    local primary_key = require('key_def').new(box.space[name].index[0].parts)
    for _, row in ipairs(box.space[name]:select()) do box.space[name]:delete(primary_key:extract_key(row)) end
  end
  require('replicaset.leadership').commit()`;

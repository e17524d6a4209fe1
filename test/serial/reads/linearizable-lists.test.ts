import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { add } from '../../support/writes.js';

/*
 * Lists whose filter no index serves, so that a node scans in several steps, while the matching rows change. Each list must be a
 * consistent snapshot.
 */

const cluster = useCluster();
let gateway: TestGateway;
const [first, last, mover] = [10_000, 20_000, 30_000];
const reads = 40;

beforeAll(async () => {
  const leader = await cluster().waitForLeader();
  const between = Array.from(
    { length: 4_000 },
    (_, index) => [first + 1 + index, `straw ${index}`, 'Hay', 1_000 + index] as const,
  );
  await add(cluster(), leader, [
    [first, 'needle', 'One of two', 0],
    ...between,
    [last, 'needle', 'One of two', 0],
    [mover, 'needle', 'Moves', 1],
  ]);
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const setSalary = (id: number, salary: number) =>
  gateway.ask(
    'mutation ($id: ID!, $salary: Int!) { updateEmployee(input: {id: $id, salary: $salary}) { bookmark } }',
    {
      id,
      salary,
    },
  );

const updateBoth = async (salary: number) => {
  await setSalary(first, salary);
  await setSalary(last, salary);
};
const move = (step: number) => setSalary(mover, step % 2 === 0 ? 1 : 1_000_000);

/** Repeats the read until `write` is done. Resolves to the results. */
async function readDuring<T>(
  write: (step: number) => Promise<unknown>,
  read: () => Promise<T>,
): Promise<readonly T[]> {
  const stopping = new AbortController();
  const writing = (async () => {
    for (let step = 1; !stopping.signal.aborted; step += 1) await write(step);
  })();
  const seen: T[] = [];
  try {
    while (seen.length < reads) seen.push(await read());
  } finally {
    stopping.abort();
    await writing;
  }
  return seen;
}

const list = async (position: string, orderBy = '{field: ID}') => {
  const query = `{ employees(
    filter: {name: {contains: "needle"}, position: {contains: "${position}"}}, orderBy: ${orderBy}, read: {consistency: LINEARIZABLE}
  ) { nodes { id salary } } }`;
  const { employees } = Object(await gateway.ask(query));
  return employees.nodes.map(({ id, salary }: Record<string, unknown>) => [Number(id), salary]);
};

describe('a LINEARIZABLE list is a consistent snapshot', () => {
  test('it shows no update without the one before it', async () => {
    const seen = await readDuring(updateBoth, () => list('One of two'));
    const wrong = seen.filter(([[, one = 0] = [], [, two = 0] = []]) => one !== two && one !== two + 1);
    expect(wrong).toEqual([]);
    expect(new Set(seen.map(([[, salary] = []]) => salary)).size).toBeGreaterThan(1);
  });

  test.each(['ASC', 'DESC'])('an employee whose sort key changes is listed once: %s', async (direction) => {
    const seen = await readDuring(move, () => list('Moves', `{field: SALARY, direction: ${direction}}`));
    expect(seen.filter(({ length }) => length !== 1)).toEqual([]);
  });

  test('an employee whose index key changes is counted once', async () => {
    const query = `{ employees(
      filter: {name: {contains: "needle"}, salary: {gt: 0}, position: {contains: "Moves"}}, first: 1, read: {consistency: LINEARIZABLE}
    ) { totalCount } }`;
    const seen = await readDuring(move, async () => Object(await gateway.ask(query)).employees.totalCount);
    expect(seen.filter((count) => count !== 1)).toEqual([]);
  });
});

const read = (consistency: string, filter: string) =>
  gateway.ask(
    `{ employees(filter: ${filter}, read: {consistency: ${consistency}}) { nodes { id } totalCount } }`,
  );

describe('with more rows than one query may examine', () => {
  beforeAll(async () => {
    const leader = await cluster().waitForLeader();
    await add(
      cluster(),
      leader,
      Array.from(
        { length: 8_000 },
        (_, index) => [40_000 + index, `straw ${index}`, 'More hay', 7_000] as const,
      ),
    );
  });

  test('a LINEARIZABLE list that no index serves is rejected, and the error names alternatives', async () => {
    await expect(read('LINEARIZABLE', '{name: {contains: "needle"}}')).rejects.toMatchObject({
      message: expect.stringMatching(/eq, in, startsWith or a range, or read with LEADER/),
      extensions: { code: 'LIMIT_EXCEEDED', limit: 'examinedRows', max: 10_000 },
    });
    expect(Object(await read('LEADER', '{name: {contains: "needle"}}')).employees.totalCount).toBe(3);
    expect(Object(await read('LINEARIZABLE', '{name: {startsWith: "needle"}}')).employees.totalCount).toBe(3);
  });

  test('sixty concurrent lists of maximum length cause no election', async () => {
    const leader = await cluster().waitForLeader();
    const { term } = await cluster().status(leader);
    const asked = Array.from({ length: 60 }, (_, index) =>
      read('LINEARIZABLE', `{name: {contains: "absent ${index}"}}`).catch(
        (error: unknown) => Object(error).codes,
      ),
    );
    // A list that is still queued at its deadline fails with CLUSTER_UNAVAILABLE.
    expect(['LIMIT_EXCEEDED', 'CLUSTER_UNAVAILABLE']).toEqual(
      expect.arrayContaining([...new Set((await Promise.all(asked)).flat())]),
    );
    expect(await cluster().status(leader)).toMatchObject({ term, writable: true });
  });
});

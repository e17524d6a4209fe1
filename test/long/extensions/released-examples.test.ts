import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { needs } from '../../support/needs.js';
import { extractOlderFiles, releasesWithInit } from '../../support/older-versions.js';

/* Projects keep the code that `init` wrote for them. So the code of each release runs here, on both sides of each limit that it can meet. */

const example = 'examples/operations/salaries.ts';
/** Up to 0.6.0, a mutation could write 100 rows, and `find` returned 200. When a limit changes, add its former value. */
const formerLimits = [100, 200];
const presentLimit = 1_000;
const acceptedSizes = [...formerLimits.flatMap((limit) => [limit, limit + 1]), presentLimit];
const refusedSize = presentLimit + 1;

describe('the example of init', needs('the Git history'), () => {
  const cluster = useCluster({ names: ['only'] });
  let gateway: TestGateway;

  beforeAll(async () => {
    await waitForSchema(cluster());
    for (const size of [...acceptedSizes, refusedSize]) {
      const first = size * 10_000;
      const row = `{id, 'Person', 'One of ${size}', 10}`;
      await insertRows(cluster(), { space: 'employees', first, last: first + size - 1, row });
    }
  });

  async function sumSalaries(size: number): Promise<number> {
    const chunk = `local position, sum = ..., 0
      for _, row in box.space.employees:pairs() do
        if row.position == position then sum = sum + row.salary end
      end
      return sum`;
    return Number(await cluster().evaluate('only', chunk, `One of ${size}`));
  }

  describe.each(releasesWithInit)('of version %s', (version) => {
    const doubleSalaries = (size: number) =>
      gateway.ask(`mutation {
        raiseSalaries(position: "One of ${size}", percent: 100, idempotencyKey: "${version}-${size}") { salary } }`);

    beforeAll(async () => {
      const { path } = cluster().definition;
      // Each version has its own path, so that no cache of modules can serve another version.
      const folder = join(dirname(path), version);
      await mkdir(folder);
      extractOlderFiles(version, { paths: [example], into: folder });
      await writeOperations(path, `export * from '../${version}/${example}';`);
      gateway = await startGateway(cluster());
    });
    afterAll(() => gateway?.stop());

    test('lists the top earners', async () => {
      expect(await gateway.ask('{ topEarners { name } }')).toHaveProperty('topEarners.length', 3);
    });

    test.each(acceptedSizes)('raises %i salaries once, and reports success', async (size) => {
      using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
      const doubledSum = 2 * (await sumSalaries(size));
      const raiseSalaries = Array.from({ length: size }, () => ({ salary: doubledSum / size }));
      expect(await doubleSalaries(size)).toEqual({ raiseSalaries });
      expect(await doubleSalaries(size)).toEqual({ raiseSalaries });
      expect(await sumSalaries(size)).toBe(doubledSum);

      const isFirstBeyondMax = size === 101 && ['0.4.0', '0.5.0', '0.6.0'].includes(version);
      const warning = expect.stringContaining('raiseSalaries has 101 items, but its t.list has max: 100');
      expect(warn.mock.calls).toEqual(isFirstBeyondMax ? [[warning]] : []);
    });

    test(`refuses ${refusedSize} salaries, and raises none`, async () => {
      const sum = await sumSalaries(refusedSize);
      await expect(doubleSalaries(refusedSize)).rejects.toMatchObject({ codes: ['LIMIT_EXCEEDED'] });
      expect(await sumSalaries(refusedSize)).toBe(sum);
    });
  });
});

import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import { buildOperations, runScript, type Script } from './scripts.js';

const spaces = {
  sales: { fields: fieldsOf('id:unsigned note:string') },
  shops: { fields: fieldsOf('id:unsigned terms:any') },
};
type Name = keyof typeof spaces;

const addSale: Script<Name> = ({ sales }) => sales.add({ note: 'A' });
const updateMissingSales: Script<Name> = async ({ sales }) => {
  await sales.update(999_998, { note: 'A' });
  await sales.update(999_999, { note: 'A' });
};

const countCalls = `rawset(_G, 'get_count', 0)
  local pages = records.pages
  records.pages = function(batch)
    if batch.reads[1] ~= nil and batch.reads[1].kind == 'rows' then
      get_count = get_count + 1
    end
    return pages(batch)
  end`;

describe('the cost of serializable code', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
  let gateway: GatewayWithTokens;
  let caller: Caller;
  const run = (script: Script<Name>) => runScript(caller, script);
  const evaluate = (chunk: string) => cluster().evaluate('only', chunk);

  async function measure(script: Script<Name>) {
    await evaluate('get_count = 0');
    const result = await run(script);
    return { result, getCount: await evaluate('return get_count') };
  }

  beforeAll(async () => {
    await writeOperations(cluster().definition.path, buildOperations(spaces));
    await evaluate(countCalls);
    gateway = await startWithTokens(cluster());
    caller = await gateway.as({ sub: 'ann' });
  });
  afterAll(() => gateway.stop());

  test('rows of two spaces share a call, unless they are large', async () => {
    const sale = Number(await run(addSale));
    const [small = 0, ...large] = await Promise.all(
      [1, ...Array.from({ length: 20 }, () => 60_000)].map(async (size) =>
        Number(await run((db) => db.shops.add({ terms: 'x'.repeat(size) }))),
      ),
    );
    const readBoth =
      (shopIds: readonly number[]): Script<Name> =>
      async ({ sales, shops }) => {
        const rows = await Promise.all([
          sales.get(sale),
          sales.get(999_999),
          ...shopIds.map((id) => shops.get(id)),
        ]);
        return rows.map((row) => row?.id ?? null);
      };
    expect(await measure(readBoth([small]))).toMatchObject({ result: [sale, null, small], getCount: 1 });
    expect(await measure(readBoth(large))).toMatchObject({ result: [sale, null, ...large], getCount: 2 });
  });

  test('after many calls, the log names the line of a refused write from its second refusal on', async () => {
    for (let count = 0; count < 100; count++) await run(addSale);
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    await run(updateMissingSales);
    await run(updateMissingSales);
    const lastWarning = warn.mock.lastCall?.[0];
    warn.mockRestore();
    expect(lastWarning).toMatch(/costs\.test\.ts:\d+: write 1 of serializable/);
  });
});

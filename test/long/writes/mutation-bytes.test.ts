import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Store } from '../../../src/records/store/store.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { callerOf, type Caller } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { alsoOnTarantool2 } from '../../support/needs.js';
import { buildOperations, runScript, type Script } from '../extensions/own-writes/scripts.js';

/* A small request can ask for a write of any size. It must be refused before the gateway or the leader has done that work. */

const spaces = {
  files: {
    fields: fieldsOf('id:unsigned is_seen:boolean body:string? data:any?', { body: { max: 1_000_000 } }),
  },
};
const largeText = 'x'.repeat(1_000_000);
const largeIds = Array.from({ length: 20 }, (_, index) => index + 1);
const refusal = { extensions: { code: 'LIMIT_EXCEEDED', limit: 'mutationBytes' } };
const refusalOfCode = /^LIMIT_EXCEEDED: The rows of one transaction may have 2 MiB/;

const writeAll = (verb: string, ids: readonly number[], values: string) => {
  const items = ids.map((id) => `{ id: ${id}, ${values} }`).join();
  return `${verb}Files(input: { files: [${items}] }) { bookmark }`;
};

const alone = (id: number) => `m${id}: updateFile(input: { id: ${id}, body: $value }) { bookmark }`;

describe('the rows of a mutation', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
  const evaluate = (code: string) => cluster().evaluate('only', code);
  let gateway: TestGateway;
  let caller: Caller;

  beforeAll(async () => {
    await writeOperations(cluster().definition.path, buildOperations(spaces));
    gateway = await startGateway(cluster());
    caller = callerOf(new URL(gateway.url).origin);
    for (const id of largeIds)
      await runScript<'files'>(caller, (db) => db.files.add({ id, isSeen: false, body: largeText }));
    await evaluate(`
      rawset(_G, 'statements', 0)
      box.space.files:on_replace(function() statements = statements + 1 end)`);
  });
  afterAll(() => gateway?.stop());

  /** Resolves to the number of rows that the leader has changed, also if it has rolled them back. */
  async function countStatements(send: () => Promise<void>): Promise<number> {
    await evaluate(`rawset(_G, 'statements', 0)`);
    await send();
    return Number(await evaluate('return statements'));
  }

  test('can be just below the limit', async () => {
    await gateway.ask(`mutation { ${writeAll('update', [1, 2], 'isSeen: true')} }`);
    expect(await gateway.ask('{ file(id: 2) { isSeen } }')).toEqual({ file: { isSeen: true } });
  });

  test.each([
    ['updates', writeAll('update', largeIds, 'isSeen: true')],
    ['clears', writeAll('update', largeIds, 'body: null')],
    ['upserts', writeAll('upsert', largeIds, 'isSeen: true')],
    ['removes', writeAll('remove', largeIds, '')],
  ])('stop at the limit if a small request %s large rows', async (_verb, mutation) => {
    const send = () => expect(gateway.ask(`mutation { ${mutation} }`)).rejects.toMatchObject(refusal);
    expect(await countStatements(send)).toBe(3);
  });

  test.each<[string, Script<'files'>]>([
    ['commit', () => null],
    ['dry run', (db) => db.files.count({ isSeen: { eq: true } })],
  ])('stop at the limit in the %s of custom code', async (_name, finish) => {
    const script: Script<'files'> = async (db) => {
      for (const id of largeIds) await db.files.update(id, { isSeen: true });
      return finish(db);
    };
    const send = async () => expect(await runScript(caller, script)).toMatch(refusalOfCode);
    // A refused dry run takes several transactions, but each stops at its third row.
    expect(await countStatements(send)).toBeLessThan(largeIds.length);
  });

  test('end the loop of custom code that stores one text in each row', async () => {
    let addedCount = 0;
    const result = await runScript<'files'>(caller, async (db) => {
      for (; addedCount < 100; addedCount++) void db.files.add({ isSeen: false, body: largeText });
    });
    expect(result).toMatch(refusalOfCode);
    expect(addedCount).toBe(2);
  });

  const text = largeText.slice(0, 500_000);
  test.each([
    ['a text', `($value: String) { ${writeAll('update', largeIds, 'body: $value')} }`, text],
    ['JSON', `($value: JSON) { ${writeAll('update', largeIds, 'data: $value')} }`, [text]],
    [
      'an expected text',
      `($value: String) { ${writeAll('remove', largeIds, 'expected: { body: $value }')} }`,
      text,
    ],
    ['a text of a transaction', `($value: String) @transaction { ${largeIds.map(alone).join(' ')} }`, text],
  ])('are not sent if %s is a variable that each row uses', async (_name, operation, value) => {
    const write = vi.spyOn(Store.prototype, 'write');
    onTestFinished(() => write.mockRestore());
    const { errors = [] } = await caller.post(`mutation ${operation}`, { value });
    expect(errors).toContainEqual(
      expect.objectContaining({ extensions: expect.objectContaining(refusal.extensions) }),
    );
    expect(write).not.toHaveBeenCalled();
  });
});

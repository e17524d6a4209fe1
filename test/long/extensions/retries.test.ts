import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { buildOperations, runScript, type Script } from './own-writes/scripts.js';

/* Retries that meet other code, or other restrictions, than their first attempt. */

const spaces = {
  notes: { fields: fieldsOf('id:unsigned text:string') },
  wages: { fields: fieldsOf('id:unsigned pay:unsigned', { pay: { permission: 'pay:read' } }) },
};
const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
let before: GatewayWithTokens;
let after: GatewayWithTokens;

async function startWithResults(typesByName: Record<string, string>): Promise<GatewayWithTokens> {
  const mutations = Object.entries(typesByName).map(
    ([name, type]) => `export const ${name} = mutation({ ...declaration, returns: ${type} }, run);`,
  );
  await writeOperations(cluster().definition.path, buildOperations(spaces) + mutations.join('\n'));
  return startWithTokens(cluster());
}

beforeAll(async () => {
  before = await startWithResults({
    grown: `t.object('Receipt', { total: t.int })`,
    retyped: 't.string',
    optionalArgs: 't.int',
    newWrites: 't.int',
    shortened: 't.list(t.int)',
  });
  after = await startWithResults({
    grown: `t.object('Receipt', { total: t.int, currency: t.string })`,
    retyped: 't.int',
    optionalArgs: 't.int, args: { script: t.string, note: t.optional(t.string) }',
    newWrites: `t.int, writes: ['notes']`,
    shortened: 't.list(t.int, { max: 1 })',
  });
});
afterAll(() => Promise.all([before?.stop(), after?.stop()]));

describe('after a change of its mutation, a retry', () => {
  const outdated = expect.stringMatching(/^RESULT_ERASED: .*declares another result.*were applied/);
  const changed = expect.stringMatching(/^IDEMPOTENCY_KEY_REUSED: .*before a release.*may have been applied/);

  test.each([
    ['gets its result despite a new optional argument', 'optionalArgs', 1, '', 1],
    ['with other writes is told that it may have been applied', 'newWrites', 1, '', changed],
    ['gets the fields that were stored', 'grown', { total: 1 }, '{ total }', { total: 1 }],
    ['is told that a new field was not stored', 'grown', { total: 1 }, '{ currency }', outdated],
    ['is told that the result has another type', 'retyped', 'one', '', outdated],
    ['gets a list beyond the new max', 'shortened', [1, 2], '', [1, 2]],
  ])('%s', async (_name, mutation, result, selection, expected) => {
    const script: Script<'notes'> = (db) => db.notes.add({ text: 'a' }).then(() => result);
    const options = { mutation, selection, key: crypto.randomUUID() };
    const firstOptions = { ...options, selection: selection && '{ total }' };
    expect(await runScript(await before.as({ sub: 'ann' }), script, firstOptions)).toEqual(result);
    expect(await runScript(await after.as({ sub: 'ann' }), script, options)).toEqual(expected);
  });
});

const addNote = (caller: Caller, key: string, text = 'a') =>
  caller.post(`mutation { addNote(input: { text: "${text}", idempotencyKey: "${key}" }) { note { id } } }`);

test.each([
  ['hidden', ['pay:read'], []],
  ['shown', [], ['pay:read']],
])('a user can retry after a field was %s, but other users cannot', async (key, atFirst, atRetry) => {
  const first = await addNote(await before.as({ sub: 'ann' }, ...atFirst), key);
  expect(first.errors).toBeUndefined();
  const ann = await after.as({ sub: 'ann' }, ...atRetry);
  expect(await addNote(ann, key)).toEqual(first);

  const refusal = { errors: [{ extensions: { code: 'IDEMPOTENCY_KEY_REUSED' } }] };
  expect(await addNote(ann, key, 'other')).toMatchObject(refusal);
  expect(await addNote(await after.as({ sub: 'bob' }, ...atRetry), key)).toMatchObject(refusal);
});

test('a result that is too large to store is not blamed on the written rows', async () => {
  const texts = Array.from({ length: 25 }, () => 'é'.repeat(50_000));
  const script: Script<'notes'> = (db) => db.notes.add({ text: 'a' }).then(() => texts);
  expect(await runScript(await after.as({ sub: 'ann' }), script)).toMatch(
    /^LIMIT_EXCEEDED: The result of a mutation .* Request less/,
  );
});

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { onLeader } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { collectExamples } from '../../support/guides/examples.js';
import { needs } from '../../support/needs.js';

const page = await readFile(join(packageRoot, 'docs/ledger.md'), 'utf8');
const [recipe] = collectExamples(findCodeBlocks(page));
if (recipe === undefined) throw new Error('The page has no example');

const cluster = useCluster({ adjust: withSettings(recipe.settings) });

const addThousandEntries = `box.atomic(function()
    for id = box.space.entries:len() + 1, box.space.entries:len() + 1000 do box.space.entries:insert({id, 2, 1}) end
    box.space.accounts:replace({2, false, box.space.entries:len()})
  end)`;

const reconciliation = '{ accounts(filter: { discrepancy: { ne: 0 } }) { nodes { id discrepancy } } }';

test(
  'the ledger of the manual reconciles 100,000 entries while payments go on, and finds a wrong balance',
  needs('Tarantool 3'),
  async () => {
    for (const [name, text] of Object.entries(recipe.files)) {
      const path = join(dirname(cluster().definition.path), name);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, text);
    }
    for (let batch = 0; batch < 100; batch += 1) await onLeader(cluster(), addThousandEntries);
    const gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
    onTestFinished(() => gateway.stop());

    const ending = new AbortController();
    let payments = 0;
    const pay = (from: number, to: number) =>
      repeatUntilAborted(ending.signal, 0, async () => {
        await gateway.ask(`mutation { transfer(from: ${from}, to: ${to}, amount: ${from}) }`);
        payments += 1;
      });
    const payers = [pay(1, 2), pay(1, 2), pay(1, 2), pay(2, 3), pay(2, 3), pay(2, 1)];
    const results: unknown[] = [];
    for (let round = 0; round < 20; round += 1) results.push(await gateway.ask(reconciliation));
    ending.abort();
    await Promise.all(payers);
    expect(results).toEqual(results.map(() => ({ accounts: { nodes: [] } })));
    expect(payments).toBeGreaterThan(results.length);

    await onLeader(cluster(), "box.space.accounts:update(2, {{'+', 'balance', 7}})");
    expect(await gateway.ask(reconciliation)).toEqual({
      accounts: { nodes: [{ id: '2', discrepancy: '7' }] },
    });
  },
);

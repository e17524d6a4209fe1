import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { checkOptions } from '../../../src/admin/checks/option-checks.js';
import { asObject } from '../../../src/base/json.js';
import { findDoubtfulOptions } from '../../../src/config/options/doubtful-options.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

const tarantool = await findTestTarantool();

/** Prints a config.yaml with every option in every scope, and one without those of Tarantool Enterprise. */
const script = `
local function example(node, with_enterprise)
    if node.enterprise_edition and not with_enterprise then return nil end
    if node.type == 'map' then return {any = example(node.value, with_enterprise)} end
    if node.type == 'array' then return {example(node.items, with_enterprise)} end
    if node.type ~= 'record' then return 1 end
    local map = {}
    for name, field in pairs(node.fields) do map[name] = example(field, with_enterprise) end
    return map
end
local schema = require('internal.config.cluster_config').schema
local all, community = example(schema, true), example(schema, false)
all.conditional, community.conditional = nil, nil
print(require('json').encode({version = _TARANTOOL, all = all, community = community}))
os.exit(0)
`;

test('the list has every option of the installed Tarantool 3', needs('Tarantool 3'), () => {
  const { version, all, community } = z
    .object({ version: z.string(), all: z.unknown(), community: z.unknown() })
    .parse(JSON.parse(execFileSync(tarantool.path, ['-e', script], { encoding: 'utf8' })));
  const findingsOf = (document: unknown) =>
    checkOptions({ doubtfulOptions: findDoubtfulOptions(asObject(document)), isSelectOnly: false }, [
      version,
    ]);
  expect(community).toHaveProperty('groups.any.replicasets.any.instances.any.memtx.memory');
  expect(findingsOf(community)).toEqual([]);
  expect(findingsOf(all).filter(({ text }) => !text.endsWith('needs Tarantool Enterprise'))).toEqual([]);
});

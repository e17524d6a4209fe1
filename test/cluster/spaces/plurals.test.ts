import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { singularize } from '../../../src/records/model/plurals.js';
import { likeVersion0_3, singulars } from '../../support/plurals.js';
import { findTestTarantool } from '../../support/tarantool.js';

const names = [...singulars.map(([name]) => name), ...likeVersion0_3];

const script = `
  local names, singulars = require('records.declaration.names'), {}
  for i, name in ipairs(require('json').decode(os.getenv('NAMES'))) do
      singulars[i] = names.singular(name)
  end
  print(require('json').encode(singulars))
  os.exit()
`;

test('nodes and gateways derive the same singulars', async () => {
  const { path } = await findTestTarantool();
  const { stdout } = await promisify(execFile)(path, ['-e', script], {
    cwd: `${packageRoot}cluster/instances.enabled/employees`,
    env: { NAMES: JSON.stringify(names) },
  });
  expect(JSON.parse(stdout)).toEqual(names.map(singularize));
});

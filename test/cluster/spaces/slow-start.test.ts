import { describe, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';

describe('on a busy host', needs('Tarantool 3'), () => {
  const cluster = useCluster({ names: ['instance001'] });

  test('the role is applied although loading it has used up the slice of its fiber', async () => {
    await waitForSchema(cluster());
    // At a start, the role reads spaces before its first yield, which checks the slice. A reload does not, so the test adds a check.
    const applyLate = `local clock = require('clock')
      local activation = require('records.schema.activation')
      local renew = activation.renew
      activation.renew = function()
        require('fiber').check_slice()
        renew()
      end
      require('fiber').set_slice(0.001)
      local loaded_at = clock.monotonic() + 0.2
      while clock.monotonic() < loaded_at do end
      return (pcall(require('roles.records').apply))`;
    expect(await cluster().evaluate('instance001', applyLate)).toBe(true);
  });
});

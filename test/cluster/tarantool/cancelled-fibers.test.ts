import { afterEach, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { NodeUnderTest } from '../../support/node/node-under-test.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';

/* A node that stops cancels its fibers, and exits when the last one has ended. */

let tarantool: RealTarantool;
let node: NodeUnderTest;
afterEach(async () => {
  node.node.stop();
  await tarantool.stop();
});

/** A majority that never answers. As in Tarantool 3, box.begin() fails in a cancelled fiber without a pause. */
const script = `
  package.path = '${packageRoot}cluster/instances.enabled/employees/?.lua;' .. package.path
  local fiber = require('fiber')
  local linearizable = require('replicaset.linearizable')
  local function begin(options)
      fiber.testcancel()
      fiber.sleep(options.timeout)
      error('timed out')
  end
  local function find_worker()
      for id, info in pairs(fiber.info()) do
          if info.name == 'linearizable' then
              return id
          end
      end
  end
  function read_and_cancel()
      box.begin = begin
      local reader = fiber.new(linearizable.read, function() end, 10)
      reader:set_joinable(true)
      while find_worker() == nil do
          fiber.sleep(0.001)
      end
      fiber.cancel(find_worker())
      local _, _, code = reader:join()
      return {status = 'ok', code = code, is_running = find_worker() ~= nil}
  end
  box.schema.user.create('gateway', {password = 'secret'})
  box.schema.func.create('read_and_cancel')
  box.schema.user.grant('gateway', 'execute', 'function', 'read_and_cancel')
`;

test('linearizable reads that wait for a majority end when the node stops', async () => {
  tarantool = await RealTarantool.start(script);
  node = await new NodeUnderTest({ port: tarantool.port }).ready();
  expect(await node.call('read_and_cancel')).toEqual({ status: 'ok', code: 'TRY_AGAIN', is_running: false });
});

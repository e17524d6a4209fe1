import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Place } from '../../support/processes/place.js';

const isUp = /Ctrl-C stops everything/;
const names = '{ employees { nodes { name } } }';
const add =
  'mutation { addEmployee(input: { name: "Ada", position: "Engineer", salary: 1 }) { employee { name } } }';

test('npm start prints URLs and nodes, serves queries, stops on SIGTERM, and keeps the data', async () => {
  const place = await Place.create();
  onTestFinished(() => place.leave());
  const first = place.npm('start');
  await first.waitForOutput(isUp);
  expect(first.output).toMatch(/Ready after \d+\.\d s/);
  expect(first.output).toContain(`${place.url}/graphql`);
  expect(first.output).toContain(`${place.url.replace('http', 'ws')}/graphql`);
  expect(first.output).toContain(`${place.url}/readyz`);
  for (const [index, port] of place.ports.entries()) {
    expect(first.output).toMatch(
      new RegExp(`instance00${index + 1} +127\\.0\\.0\\.1:${port} +(leader|follower) +process \\d+`),
    );
  }
  expect(first.output).toMatch(/Leader +instance00\d, term \d+/);
  expect(first.output).toMatch(/Tarantool +(2\..*for development only|3\.)/);
  expect(await place.query(names)).toEqual({
    employees: { nodes: [{ name: 'John Doe' }, { name: 'Jane Smith' }] },
  });
  await place.query(add);
  first.signal('SIGTERM');
  await first.exit();
  await waitFor('every node has stopped', async () => (await place.nodeProcesses()).length === 0);

  const second = place.start();
  await second.waitForOutput(isUp);
  expect(await place.query(names)).toEqual({
    employees: { nodes: [{ name: 'John Doe' }, { name: 'Jane Smith' }, { name: 'Ada' }] },
  });
  second.signal('SIGTERM');
  expect(await second.exit()).toBe(0);
  expect(await place.nodeProcesses()).toEqual([]);
});

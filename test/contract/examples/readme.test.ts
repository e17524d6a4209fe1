import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { useCluster } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

const page = await readFile(join(packageRoot, 'README.md'), 'utf8');
const spacesIn = (config: object) => Object(config)['roles_cfg']['roles.records'].spaces;

const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => {
    const { departments, employees } = spacesIn(parse(/```yaml\n([^]*?)```/.exec(page)?.[1] ?? ''));
    const declared = spacesIn(config);
    declared.departments = departments;
    declared.employees.fields.push(...employees.fields);
  },
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

test('the requests in README.md have the responses that it shows, with the types that it declares', async () => {
  const examples = [...page.matchAll(/-d '(?<request>.*)'\n(?<response>.*)\n/g)];
  expect(examples).toHaveLength(2);
  for (const { groups } of examples) {
    const { query } = JSON.parse(groups?.['request'] ?? '');
    expect({ data: await gateway.ask(query) }).toEqual(JSON.parse(groups?.['response'] ?? ''));
  }
});

import { test } from 'vitest';
import { followReadme } from '../../../support/browser/readme-scenario.js';
import { typedQueries } from '../../../support/browser/typed-queries.js';
import { useCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

const cluster = useCluster();

test('a person follows the README in Firefox, by keys and mouse', needs('Firefox'), async () => {
  await followReadme(cluster(), { browser: 'firefox', firstQueries: typedQueries });
});

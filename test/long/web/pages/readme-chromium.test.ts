import { test } from 'vitest';
import { followReadme } from '../../../support/browser/readme-scenario.js';
import { useCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

const cluster = useCluster();

test('a person follows the README in Chromium, by keys and mouse', needs('Chromium'), async () => {
  await followReadme(cluster(), { browser: 'chrome' });
});

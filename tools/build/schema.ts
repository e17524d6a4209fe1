/**
 * `npm run schema`: writes schema.graphql. With `--check` it fails instead if the file differs, so that reviews show every change
 * of the schema.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buildGatewaySchema, printGatewaySchema } from '../../src/graphql/build-schema.js';
import { readClusterConfig } from '../../src/config/cluster-config.js';
import { getDefaultClusterConfigPath, packageRoot } from '../../src/base/package-root.js';

const file = join(packageRoot, 'schema.graphql');
const { spaces } = await readClusterConfig(getDefaultClusterConfigPath(packageRoot));
const text = printGatewaySchema(buildGatewaySchema(spaces));

if (!process.argv.includes('--check')) {
  await writeFile(file, text);
} else if ((await readFile(file, 'utf8').catch(() => null)) !== text) {
  process.stderr.write('schema.graphql is outdated: run `npm run schema` and commit the file\n');
  process.exitCode = 1;
}

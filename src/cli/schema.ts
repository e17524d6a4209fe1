import { loadProject } from '../extensions/load.js';
import { buildGatewaySchema, printGatewaySchema, printSubgraph } from '../graphql/build-schema.js';
import type { CommandArguments } from './command-arguments.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';
import { exitCodes } from './exit-codes.js';

/** `employee-gateway schema`: prints the GraphQL schema, with the project's custom operations. */
export async function runSchemaCommand(args: CommandArguments): Promise<number> {
  const configuration = await readCommandConfiguration(args.environmentFile);
  const { cluster, settings } = configuration;
  const warnings = [...configuration.warnings];
  const { operations, tasks } = await loadProject(cluster, { warn: (text) => warnings.push(text) }).finally(
    () => printWarnings({ ...configuration, warnings }),
  );
  const schema = buildGatewaySchema(cluster.spaces, operations, { tasks });
  const schemaText = settings.federation ? printSubgraph(schema, cluster.spaces) : printGatewaySchema(schema);
  process.stdout.write(schemaText);
  return exitCodes.success;
}

import { allowAll } from '../../auth/identity.js';
import { systemClock as clock } from '../../base/clock.js';
import type { Configuration } from '../../config/configuration.js';
import { BadInputError, OperatorError } from '../../base/errors.js';
import { formatFailure } from '../../import-export/failure.js';
import { formats, Transfer, type Format } from '../../import-export/file-job.js';
import { buildGatewaySchema } from '../../graphql/build-schema.js';
import { createContextFactory } from '../../graphql/context.js';
import { internalCauseOf } from '../../graphql/errors/format-error.js';
import { silentLog } from '../../observability/log.js';
import { nodeOpenerOf } from '../../select-only/plain-node.js';
import { declaredOf, lookUpSpace } from '../../records/model/space.js';
import { pollArgumentsOf } from '../../records/protocol/declaration.js';
import { OpenShards } from '../../shards/open-shards.js';
import { printWarnings, readCommandConfiguration } from '../command-configuration.js';
import { environmentFileOf, type Arguments } from '../command.js';

/**
 * Connects to the nodes as a gateway does, with all permissions and without rules, for the time of `run`. Rejects with
 * OperatorError for every error that a client of the API could get.
 */
export async function withTransfer<T>(
  signal: AbortSignal,
  args: Arguments,
  run: (transfer: Transfer, configuration: Configuration, shards: OpenShards) => Promise<T>,
): Promise<T> {
  const {
    operands: [name],
    options,
    values,
  } = args;
  const configuration = await readCommandConfiguration(environmentFileOf(args));
  printWarnings(configuration);
  const { settings, cluster, login } = configuration;
  const [{ spaces }, { requestTimeoutMs }] = [cluster, settings];
  const space = lookUpSpace(name ?? '', spaces);
  if (space === undefined) {
    const names = declaredOf(spaces).map((each) => each.name);
    throw new OperatorError(`There is no space ${JSON.stringify(name)}`, [`use ${names.join(', ')}`]);
  }
  const api = { schema: buildGatewaySchema(spaces), permissions: new Map() };
  const shards = new OpenShards({
    ...settings,
    ...login,
    cluster,
    createNodeOpener: () => nodeOpenerOf(cluster),
    pollArguments: (node) => pollArgumentsOf(spaces, node),
    clock,
    log: silentLog,
  });
  const identity = await allowAll.identify({ authorization: null, address: '127.0.0.1' });
  const source = { transport: 'http', byGet: false, requestId: '', idempotencyKey: null } as const;
  const createContext = createContextFactory({ spaces, shards, clock, requestTimeoutMs }, async () => false);
  const context = createContext({ ...source, identity: { ...identity, subject: 'command' }, signal });
  const given = new Map([...options.map((option) => [option, ''] as const), ...values]);
  // With only its last use, the columns of the others would be written.
  const ignored = values.flatMap(([option, value]) => (option === '--ignore' ? value : []));
  if (ignored.length > 1) given.set('--ignore', ignored.join());
  const parameters = new Map([...given].map(([option, value]) => [option.slice('--'.length), value]));
  try {
    shards.start();
    return await run(
      new Transfer({ space, api, context, parameters, requestTimeoutMs, signal }),
      configuration,
      shards,
    );
  } catch (cause) {
    if (internalCauseOf(cause) !== undefined) throw cause;
    throw new OperatorError(formatFailure(cause).message, [], { cause });
  } finally {
    await shards.stop();
  }
}

/** That of `--format`, or of the ending of the path. @throws BadInputError */
export function formatOf(path: string, { parameters }: Transfer): Format {
  const given = parameters.get('format') ?? (/\.(jsonl|ndjson)$/i.test(path) ? 'jsonl' : 'csv');
  const format = formats.find((each) => each === given);
  if (format === undefined) throw new BadInputError('--format', `must be ${formats.join(' or ')}`);
  return format;
}

import { allowAll } from '../auth/identity.js';
import { systemClock } from '../base/clock.js';
import { OperatorError } from '../base/errors.js';
import { buildGatewaySchema } from '../graphql/build-schema.js';
import { createContextFactory } from '../graphql/context.js';
import { FileJob } from '../import-export/file-job.js';
import { listDeclaredSpaces, lookUpSpace, type Space } from '../records/model/space.js';
import type { ClusterConnection } from './cluster-connection.js';

/** Unlike a gateway, a command never reloads config.yaml. */
const isDeclarationReplaced = async () => false;

/** `parameters` are the options of the command, by their name without dashes. @throws OperatorError for an unknown space */
export type FileJobFactory = (spaceName: string, parameters: ReadonlyMap<string, string>) => FileJob;

/**
 * Gives a command access to rows. For each space it gets a FileJob, like an export or import over HTTP: the space, the options, and a
 * store for reading and writing rows. The command has all permissions, and no row-level rules apply. The connection must have been
 * created with `accessesRows`.
 */
export async function createFileJobFactory(
  { configuration, shards }: ClusterConnection,
  signal: AbortSignal,
): Promise<FileJobFactory> {
  const { spaces } = configuration.cluster;
  const { requestTimeoutMs } = configuration.settings;
  // The map has the permissions that each GraphQL field requires. For a command, no field requires any.
  const api = { schema: buildGatewaySchema(spaces), permissions: new Map() };

  const unrestricted = await allowAll.identify({ authorization: null, address: '127.0.0.1' });
  const createContext = createContextFactory(
    { spaces, shards, clock: systemClock, requestTimeoutMs },
    isDeclarationReplaced,
  );
  return (spaceName, parameters) => {
    const space = requireSpace(spaceName, spaces);
    // The change log records this subject as the author of the command's writes.
    const identity = { ...unrestricted, subject: 'command', skipsTasks: parameters.has('skip-tasks') };
    // A command has no request, so the fields about the request are placeholders.
    const context = createContext({
      transport: 'http',
      byGet: false,
      requestId: '',
      idempotencyKey: null,
      identity,
      signal,
    });
    return new FileJob({ space, api, context, parameters, requestTimeoutMs, signal });
  };
}

function requireSpace(name: string, spaces: readonly Space[]): Space {
  const space = lookUpSpace(name, spaces);
  if (space !== undefined) return space;

  const knownNames = listDeclaredSpaces(spaces).map((declared) => declared.name);
  throw new OperatorError(`There is no space ${JSON.stringify(name)}`, [`use ${knownNames.join(', ')}`]);
}

/*
 * The common beginning of the commands that read or write the rows of a space, which their first operand names. Such a command gets a
 * job: the space, the command's options, and unrestricted access to the rows.
 */

import { ClusterConnection } from '../admin/cluster-connection.js';
import { createFileJobFactory } from '../admin/command-file-job.js';
import { OperatorError } from '../base/errors.js';
import { findInternalCause } from '../graphql/errors/format-error.js';
import { describeForOperator } from '../import-export/failure.js';
import type { FileJob } from '../import-export/file-job.js';
import { type OperatorSession, runAsOperator } from './cluster-command.js';
import type { CommandArguments } from './command-arguments.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';
import { toParameters } from './import-export/parameters.js';

/** Runs `command` while connected to the nodes. Resolves to the exit code. */
export async function runOnSpace(
  args: CommandArguments,
  signal: AbortSignal,
  command: (job: FileJob, connection: ClusterConnection) => Promise<number>,
): Promise<number> {
  const connection = await createConnection(args);
  const job = await createJobForOperand(connection, args, signal);
  return connection.runConnected(() => command(job, connection).catch(rethrowForOperator));
}

/** Like `runOnSpace`, for a command that works on several spaces. */
export async function runOnRows(
  args: CommandArguments,
  command: (connection: ClusterConnection) => Promise<number>,
): Promise<number> {
  const connection = await createConnection(args);
  return connection.runConnected(() => command(connection).catch(rethrowForOperator));
}

/** Like `runOnSpace`, for a command that also runs administrative steps on the nodes. */
export function runOnSpaceAsOperator(
  args: CommandArguments,
  signal: AbortSignal,
  command: (job: FileJob, session: OperatorSession) => Promise<number>,
): Promise<number> {
  return runAsOperator(args, { signal, accessesRows: true }, async (session) => {
    printWarnings(session.connection.configuration);
    const job = await createJobForOperand(session.connection, args, signal);
    return command(job, session).catch(rethrowForOperator);
  });
}

async function createConnection(args: CommandArguments): Promise<ClusterConnection> {
  const configuration = await readCommandConfiguration(args.environmentFile);
  printWarnings(configuration);
  return new ClusterConnection(configuration, { accessesRows: true });
}

async function createJobForOperand(
  connection: ClusterConnection,
  args: CommandArguments,
  signal: AbortSignal,
): Promise<FileJob> {
  const [spaceName = ''] = args.operands;
  const createJob = await createFileJobFactory(connection, signal);
  return createJob(spaceName, toParameters(args));
}

/** Turns an error that a client of the API could get into an OperatorError, which is printed without a stack trace. */
function rethrowForOperator(cause: unknown): never {
  const isInternalError = findInternalCause(cause) !== undefined;
  if (isInternalError) throw cause;
  throw new OperatorError(describeForOperator(cause), [], { cause });
}

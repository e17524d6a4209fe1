/*
 * The common beginning of the commands that read or write the rows of a space (a table), which their first operand names.
 * Such a command gets a job: the space, the command's options, and unrestricted access to the rows.
 */

import { ClusterConnection } from '../admin/cluster-connection.js';
import { createCommandFileJob } from '../admin/command-file-job.js';
import { OperatorError } from '../base/errors.js';
import { findInternalCause } from '../graphql/errors/format-error.js';
import { formatFailure } from '../import-export/failure.js';
import type { FileJob } from '../import-export/file-job.js';
import { repeatableOptions } from '../import-export/read/options.js';
import { type OperatorSession, runAsOperator } from './cluster-command.js';
import type { CommandArguments } from './command-arguments.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';

/** Runs `command` while connected to the nodes. Resolves to the exit code. */
export async function runOnSpace(
  args: CommandArguments,
  signal: AbortSignal,
  command: (job: FileJob, connection: ClusterConnection) => Promise<number>,
): Promise<number> {
  const configuration = await readCommandConfiguration(args.environmentFile);
  printWarnings(configuration);

  const connection = new ClusterConnection(configuration, { accessesRows: true });
  const job = await createCommandFileJob(connection, { ...parseJobRequest(args), signal });
  return connection.runConnected(() => command(job, connection).catch(rethrowForOperator));
}

/** Like `runOnSpace`, for a command that also runs administrative steps on the nodes. */
export function runOnSpaceAsOperator(
  args: CommandArguments,
  signal: AbortSignal,
  command: (job: FileJob, session: OperatorSession) => Promise<number>,
): Promise<number> {
  return runAsOperator(args, { signal, accessesRows: true }, async (session) => {
    printWarnings(session.connection.configuration);
    const job = await createCommandFileJob(session.connection, { ...parseJobRequest(args), signal });
    return command(job, session).catch(rethrowForOperator);
  });
}

/** Converts the options to the form of URL parameters: names without dashes, and an empty string for a switch. */
function parseJobRequest(args: CommandArguments) {
  const [spaceName = ''] = args.operands;
  const parameters = new Map<string, string>();
  for (const { name, value = '' } of args.options) parameters.set(name.slice('--'.length), value);

  // All uses of an option such as --ignore count. If only the last did, the columns of the earlier uses would be imported.
  for (const [name, separator] of repeatableOptions) {
    if (args.has(`--${name}`)) parameters.set(name, args.getValues(`--${name}`).join(separator));
  }
  return { spaceName, parameters };
}

/** Turns an error that a client of the API could get into an OperatorError, which is printed without a stack trace. */
function rethrowForOperator(cause: unknown): never {
  const isInternalError = findInternalCause(cause) !== undefined;
  if (isInternalError) throw cause;
  throw new OperatorError(formatFailure(cause).message, [], { cause });
}

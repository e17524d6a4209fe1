import { openSync, statSync, truncateSync } from 'node:fs';
import { type DestinationStream, type Logger, pino } from 'pino';
import { LogOutput, openStandardOutput } from './log-output.js';

/** The part of a pino logger that other folders use. */
export interface Log {
  info(details: object, message: string): void;
  warn(details: object, message: string): void;
  error(details: object, message: string): void;
}

export const silentLog: Log = { info: () => {}, warn: () => {}, error: () => {} };

interface LogSettings {
  readonly logLevel: string;
}

/** A parsed log line of the level `error`. */
export interface ErrorLine {
  readonly msg: string;
  readonly err?: { readonly stack?: string };
}

/** A logger and the output that it writes to. */
export interface LoggerWithOutput {
  readonly logger: Logger;
  readonly output: LogOutput;
}

/** Logs to standard output: a JSON object per line, or readable lines on a terminal. */
export async function openLog(settings: LogSettings): Promise<LoggerWithOutput> {
  const output = new LogOutput(openStandardOutput());
  const destination = process.stdout.isTTY ? await createPrettyDestination(output) : output;
  const logger = createLog(settings, destination);
  reportDroppedLines(logger, output);
  return { logger, output };
}

/** A larger log file is emptied at the next start, as the logs of the nodes are. */
const maxFileBytes = 10 * 1024 * 1024;
/** pino begins each line with its level, and 50 is `error`. */
const errorLinePrefix = '{"level":50,';

/** Logs to a file, a JSON object per line. `onError` also gets each line of the level `error`. */
export function openLogFile(
  path: string,
  settings: LogSettings,
  onError?: (line: ErrorLine) => void,
): LoggerWithOutput {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (size > maxFileBytes) truncateSync(path);

  const output = new LogOutput(openSync(path, 'a'));
  const write = (line: string): void => {
    output.write(line);
    if (line.startsWith(errorLinePrefix)) onError?.(JSON.parse(line));
  };
  const logger = createLog(settings, { write });
  reportDroppedLines(logger, output);
  return { logger, output };
}

/** Makes the logger report the number of lost lines whenever the output works again after a failure. */
function reportDroppedLines(logger: Logger, output: LogOutput): void {
  output.onRecovered = (dropped) => logger.error({ dropped }, 'Log lines were dropped');
}

export function createLog({ logLevel }: LogSettings, destination: DestinationStream): Logger {
  return pino({ level: logLevel, serializers: { err: serializeErrorWithoutTuples } }, destination);
}

/** Wraps a destination so that JSON lines are formatted for a terminal. Loads pino-pretty on demand. */
export async function createPrettyDestination(destination: DestinationStream): Promise<DestinationStream> {
  const { prettyFactory } = await import('pino-pretty');
  const colorize = (process.env['NO_COLOR'] ?? '') === '';
  const format = prettyFactory({ colorize, translateTime: 'SYS:HH:MM:ss.l', ignore: 'pid,hostname' });
  return { write: (line) => destination.write(format(line)) };
}

function serializeErrorWithoutTuples(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const { message, stack, ...rest } = pino.stdSerializers.err(error);
  return { ...rest, message: redactTuples(message), stack: redactTuples(stack) };
}

/** Removes tuples from a message. Tarantool quotes rejected rows in its errors, with personal data such as salaries. */
export const redactTuples = (text: string): string => text.replaceAll(/\btuple - \[.*\]/g, 'tuple - [...]');

import { diag } from '@opentelemetry/api';
import { getNumberFromEnv, getStringFromEnv } from '@opentelemetry/core';
import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  type BatchSpanProcessorOptions,
  type Sampler,
  type SpanLimits,
} from '@opentelemetry/sdk-trace';

/*
 * Reads the standard variables that only the package `sdk-node` of OpenTelemetry would read. That package would add gRPC to the bundle. As
 * the specification demands, an invalid value is logged, and replaced by the default.
 */

const parentBasedPrefix = 'parentbased_';

/** Returns the sampler of OTEL_TRACES_SAMPLER. */
export function readSampler(): Sampler {
  const name = getStringFromEnv('OTEL_TRACES_SAMPLER')?.trim().toLowerCase() ?? 'parentbased_always_on';
  const isParentBased = name.startsWith(parentBasedPrefix);
  const root = createRootSampler(isParentBased ? name.slice(parentBasedPrefix.length) : name);
  if (root !== null) return isParentBased ? new ParentBasedSampler({ root }) : root;

  diag.warn(`OTEL_TRACES_SAMPLER has the unknown value "${name}", so parentbased_always_on is used`);
  return new ParentBasedSampler({ root: new AlwaysOnSampler() });
}

function createRootSampler(name: string): Sampler | null {
  if (name === 'always_on') return new AlwaysOnSampler();
  if (name === 'always_off') return new AlwaysOffSampler();
  return name === 'traceidratio' ? new TraceIdRatioBasedSampler(readRatio()) : null;
}

function readRatio(): number {
  const ratio = getNumberFromEnv('OTEL_TRACES_SAMPLER_ARG');
  if (ratio !== undefined && ratio >= 0 && ratio <= 1) return ratio;
  diag.warn('OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1, so 1 is used');
  return 1;
}

/** Reads each option from the first of its variables that is set. An option without such a variable is left out. */
function readNumbers(variablesByOption: Readonly<Record<string, readonly string[]>>): Record<string, number> {
  const options: Record<string, number> = {};
  for (const [option, variables] of Object.entries(variablesByOption)) {
    const value = variables.map((name) => getNumberFromEnv(name)).find((each) => each !== undefined);
    if (value !== undefined) options[option] = value;
  }
  return options;
}

export const readBatchOptions = (): Omit<BatchSpanProcessorOptions, 'exporter'> =>
  readNumbers({
    scheduledDelayMillis: ['OTEL_BSP_SCHEDULE_DELAY'],
    exportTimeoutMillis: ['OTEL_BSP_EXPORT_TIMEOUT'],
    maxQueueSize: ['OTEL_BSP_MAX_QUEUE_SIZE'],
    maxExportBatchSize: ['OTEL_BSP_MAX_EXPORT_BATCH_SIZE'],
  });

/** The spans of the gateway have no events and no links, so only attributes need limits. */
export const readSpanLimits = (): SpanLimits =>
  readNumbers({
    attributeCountLimit: ['OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT', 'OTEL_ATTRIBUTE_COUNT_LIMIT'],
    attributeValueLengthLimit: [
      'OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT',
      'OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT',
    ],
  });

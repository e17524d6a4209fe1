import { afterEach, expect, test, vi } from 'vitest';
import {
  readBatchOptions,
  readSampler,
  readSpanLimits,
} from '../../../src/observability/tracing-variables.js';

afterEach(() => void vi.unstubAllEnvs());

test.each([
  [undefined, undefined, 'ParentBased{root=AlwaysOnSampler,'],
  ['always_on', undefined, 'AlwaysOnSampler'],
  ['always_off', undefined, 'AlwaysOffSampler'],
  ['traceidratio', '0.25', 'TraceIdRatioBased{0.25}'],
  ['traceidratio', '25', 'TraceIdRatioBased{1}'],
  ['parentbased_always_off', undefined, 'ParentBased{root=AlwaysOffSampler,'],
  ['parentbased_traceidratio', '0', 'ParentBased{root=TraceIdRatioBased{0},'],
  ['xray', undefined, 'ParentBased{root=AlwaysOnSampler,'],
])('OTEL_TRACES_SAMPLER=%s with the argument %s chooses the sampler', (name, argument, expected) => {
  vi.stubEnv('OTEL_TRACES_SAMPLER', name);
  vi.stubEnv('OTEL_TRACES_SAMPLER_ARG', argument);
  expect(readSampler().toString().split(' ')[0]).toBe(expected);
});

test('OTEL_BSP_ variables set the batches, and an invalid value is ignored', () => {
  vi.stubEnv('OTEL_BSP_SCHEDULE_DELAY', '100');
  vi.stubEnv('OTEL_BSP_EXPORT_TIMEOUT', 'soon');
  vi.stubEnv('OTEL_BSP_MAX_QUEUE_SIZE', '64');
  vi.stubEnv('OTEL_BSP_MAX_EXPORT_BATCH_SIZE', '8');
  expect(readBatchOptions()).toStrictEqual({
    scheduledDelayMillis: 100,
    maxQueueSize: 64,
    maxExportBatchSize: 8,
  });
});

test('a limit for spans takes precedence over the general limit', () => {
  vi.stubEnv('OTEL_ATTRIBUTE_COUNT_LIMIT', '5');
  vi.stubEnv('OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT', '50');
  vi.stubEnv('OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT', '20');
  expect(readSpanLimits()).toEqual({ attributeCountLimit: 5, attributeValueLengthLimit: 20 });
});

/*
 * Monaco completes and validates in a worker. GraphiQL would print the schema for that worker, which would parse the text and validate it
 * twice: that takes seconds with hundreds of spaces. The worker gets the response to the introspection query instead.
 */

import type { ExecutionResult } from 'graphql';

let responseText: string | null = null;
let requestCount = 0;

/** Parses a response, and keeps its text for the worker. Like GraphiQL, it ignores a response if a later request was sent. */
export async function parseIntrospection(loading: Promise<string>): Promise<ExecutionResult> {
  requestCount += 1;
  const number = requestCount;
  const text = await loading;
  const result: ExecutionResult = JSON.parse(text);
  if (number === requestCount && result.data != null) responseText = text;
  return result;
}

/** Must be called before GraphiQL gives a schema to `mode`, the GraphQL mode of Monaco. */
export function repairWorkerSchema(mode: { setSchemaConfig(configs: object[]): void }): void {
  const setSchemaConfig = mode.setSchemaConfig.bind(mode);
  mode.setSchemaConfig = (configs) => setSchemaConfig(configs.map(replaceSchema));
}

function replaceSchema(config: object): object {
  if (responseText === null) return config;
  return { ...config, schema: undefined, introspectionJSONString: responseText };
}

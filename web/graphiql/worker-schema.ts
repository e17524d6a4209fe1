/*
 * Monaco completes and validates in a worker. GraphiQL would print the schema for that worker, which would parse the text and validate it
 * twice: that takes seconds with hundreds of spaces. The worker gets the result of the introspection instead.
 */

import { asObject } from '../../src/base/json.js';
import { onMonacoLoad } from './monaco.js';

let introspectionJson: string | null = null;
let requestCount = 0;

/** Keeps the data of a response for the worker. Like GraphiQL, it ignores a response if a later request was sent. */
export async function noteIntrospection<Result>(response: Result | Promise<Result>): Promise<Result> {
  requestCount += 1;
  const number = requestCount;
  const result = await response;
  const { data } = asObject(result);
  if (number === requestCount && data != null) introspectionJson = JSON.stringify(data);
  return result;
}

/** Must be called before GraphiQL is rendered. */
export function repairWorkerSchema(): void {
  onMonacoLoad(({ languages }) => {
    const { api } = languages.graphql;
    const setSchemaConfig = api.setSchemaConfig.bind(api);
    api.setSchemaConfig = (configs) => setSchemaConfig(configs.map(replaceSchema));
  });
}

function replaceSchema(config: object): object {
  if (introspectionJson === null) return config;
  const buildSchemaOptions = { assumeValid: true };
  return { ...config, schema: undefined, introspectionJSONString: introspectionJson, buildSchemaOptions };
}

import { randomUUID } from 'node:crypto';
import { encodeInSlices } from '../base/sliced-json.js';
import { runAtOnce, runInSlices, type SlicedWork } from '../base/slices.js';
import { RouteTable } from '../extensions/routes/route-table.js';
import type { Route } from '../extensions/routes/route.js';
import type { AdmitOperation } from './admission.js';
import { Apollo, type ApolloOptions } from './apollo.js';
import { Pipeline, type PipelineOptions } from './pipeline.js';
import { checkPlugins, type Plugin } from './plugins.js';
import { printSdlParts } from './sdl.js';
import { buildServedSchema } from './served-schema.js';

interface ApiOptions extends Omit<PipelineOptions, 'hasPlugins'>, Omit<ApolloOptions, 'plugins'> {
  /** True to execute without Apollo Server. */
  readonly directExecution: boolean;
  /** The Apollo Server plugins of the project. */
  readonly plugins?: readonly Plugin[] | undefined;
  /** The HTTP routes of the project. */
  readonly routes?: readonly Route[] | undefined;
}

/** What the files of a project declare, and from which an API is built. */
export type ApiSource = Pick<ApiOptions, 'spaces' | 'access' | 'operations' | 'tasks' | 'plugins' | 'routes'>;

/** The schema that is built from one `ApiSource`, with everything that executes its operations. */
interface Api {
  /** A random id, by which open web pages notice that the API was replaced. */
  readonly id: string;
  readonly spaces: ApiSource['spaces'];
  readonly access: ApiSource['access'];
  readonly pipeline: Pipeline;
  readonly routes: RouteTable;
  /** Null if operations are executed without Apollo Server. */
  readonly apollo: Apollo | null;
  readonly admit: AdmitOperation;
  /** Resolves to the text of schema.graphql, which is printed once. */
  readonly printSchema: () => Promise<Buffer>;
}

/**
 * Holds the API that all transports serve, and replaces it while the gateway runs. Each operation reads `current` once,
 * so a replacement ends no operation and no connection. Subscriptions and live queries continue with the new API:
 * resuming.ts.
 */
export class ServedApi {
  readonly #options: ApiOptions;
  #current: Api;
  #isStarted = false;
  /** Resolves when the latest replacement has succeeded or failed. Never rejects. */
  #replacing: Promise<unknown> = Promise.resolve();

  constructor(options: ApiOptions) {
    const waitForCurrentPipeline = () => this.#replacing.then(() => this.#current.pipeline);
    this.#options = { ...options, served: waitForCurrentPipeline };
    this.#current = runAtOnce(createApi(this.#options));
  }

  get current(): Api {
    return this.#current;
  }

  async start(): Promise<void> {
    await this.#current.apollo?.start();
    this.#isStarted = true;
  }

  /** Builds a new API, waits for `beforeServing`, and serves the new API. If a step fails, the current API stays. */
  async replace(source: ApiSource, beforeServing: () => Promise<void>): Promise<void> {
    const newApi = await runInSlices(createApi({ ...this.#options, access: null, ...source }));
    await newApi.apollo?.start();

    // The API that ends up unused is stopped: the old API after a switch, or the new API after a failure.
    let unusedApi = newApi;
    const switchToNewApi = async (): Promise<void> => {
      await beforeServing();
      unusedApi = this.#current;
      this.#current = newApi;
      unusedApi.pipeline.retire();
      for (const observer of this.#options.observers ?? []) observer.apiReplaced?.();
    };

    const switching = switchToNewApi();
    this.#replacing = Promise.allSettled([switching]);
    try {
      await switching;
    } finally {
      await unusedApi.apollo?.stop();
    }
  }

  async stop(): Promise<void> {
    if (this.#isStarted) await this.#current.apollo?.stop();
  }
}

function* createApi(options: ApiOptions): SlicedWork<Api> {
  const { plugins = [] } = options;
  checkPlugins(plugins, options);
  const servedSchema = yield* buildServedSchema(options);
  yield;
  const pipeline = new Pipeline({ ...options, hasPlugins: plugins.length > 0 }, servedSchema);
  const apollo = options.directExecution ? null : new Apollo(pipeline, { ...options, plugins });
  const admit = apollo !== null && plugins.length > 0 ? apollo.admit.bind(apollo) : pipeline.prepare;

  let schemaText: Promise<Buffer> | undefined;
  const printSchema = (): Promise<Buffer> => {
    schemaText ??= runInSlices(printSdlParts(pipeline.schema)).then((parts) =>
      runInSlices(encodeInSlices(parts)),
    );
    return schemaText;
  };

  return {
    id: randomUUID(),
    spaces: options.spaces,
    access: options.access,
    pipeline,
    routes: new RouteTable(options.routes ?? []),
    apollo,
    admit,
    printSchema,
  };
}

import { randomUUID } from 'node:crypto';
import { Apollo, type ApolloOptions } from './apollo.js';
import { printGatewaySchema } from './build-schema.js';
import { Pipeline, type PipelineOptions } from './pipeline.js';
import { checkPlugins, disablesSuggestions, plugins as pluginsOfClone, type Plugin } from './plugins.js';

interface ApiOptions
  extends Omit<PipelineOptions, 'hasPlugins' | 'disablesSuggestions'>, Omit<ApolloOptions, 'plugins'> {
  /** True to execute without Apollo Server. */
  readonly directExecution: boolean;
  /** Those of the project. */
  readonly plugins?: readonly Plugin[] | undefined;
}

/** What the files of a project declare. */
export type ApiSource = Pick<ApiOptions, 'spaces' | 'operations' | 'plugins'>;

/** Everything that derives from one source, with its caches. */
interface Api {
  readonly id: string;
  readonly spaces: ApiSource['spaces'];
  readonly pipeline: Pipeline;
  /** Null with direct execution. */
  readonly apollo: Apollo | null;
  readonly printSchema: () => string;
}

/**
 * The API of all transports. Each operation reads `current` once, so a replacement ends no operation and no connection.
 * Subscriptions and live queries continue with the new API: resuming.ts.
 */
export class ServedApi {
  readonly #options: ApiOptions;
  #current: Api;
  #isStarted = false;
  #replacing: Promise<unknown> = Promise.resolve();

  constructor(options: ApiOptions) {
    this.#options = { ...options, served: () => this.#replacing.then(() => this.#current.pipeline) };
    this.#current = createApi(this.#options);
  }

  get current(): Api {
    return this.#current;
  }

  async start(): Promise<void> {
    await this.#current.apollo?.start();
    this.#isStarted = true;
  }

  /** Builds the API of a source, waits for `beforeServing`, and serves it. If either fails, the current one stays. */
  async replace(source: ApiSource, beforeServing: () => Promise<void>): Promise<void> {
    let unused = createApi({ ...this.#options, ...source });
    await unused.apollo?.start();
    const serve = async (): Promise<void> => {
      await beforeServing();
      [this.#current, unused] = [unused, this.#current];
      unused.pipeline.retire();
    };
    const replacing = serve();
    this.#replacing = Promise.allSettled([replacing]);
    try {
      await replacing;
    } finally {
      await unused.apollo?.stop();
    }
  }

  async stop(): Promise<void> {
    if (this.#isStarted) await this.#current.apollo?.stop();
  }
}

function createApi(options: ApiOptions): Api {
  const plugins = [...pluginsOfClone, ...(options.plugins ?? [])];
  checkPlugins(plugins, options);
  const pipeline = new Pipeline({
    ...options,
    hasPlugins: plugins.length > 0,
    disablesSuggestions: disablesSuggestions(plugins),
  });
  let text: string | undefined;
  return {
    id: randomUUID(),
    spaces: options.spaces,
    pipeline,
    apollo: options.directExecution ? null : new Apollo(pipeline, { ...options, plugins }),
    printSchema: () => (text ??= printGatewaySchema(pipeline.schema)),
  };
}

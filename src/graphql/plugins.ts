import type { ApolloServerPlugin } from '@apollo/server';
import { OperatorError } from '../base/errors.js';
import type { PluginContext } from '../extensions/api.js';
import { callerOf } from '../extensions/call.js';
import type { GatewayContext } from './context.js';

export type Plugin = ApolloServerPlugin<GatewayContext & PluginContext>;

/** @deprecated The plugins of a clone. They come before those in `plugins.ts` of a project: docs/apollo.md. */
export const plugins: readonly Plugin[] = [];

/** An own operation can depend on the subject, and on any claim. */
export const cacheKeyOf = ({ identity, store }: GatewayContext): string =>
  JSON.stringify([identity.subject, store.key, identity.claims]);

/** What plugins get as `contextValue`. */
export const pluginContextOf = (context: GatewayContext): GatewayContext & PluginContext => ({
  ...context,
  caller: callerOf(context.identity),
  cacheKey: cacheKeyOf(context),
});

/** @throws OperatorError if there are plugins that nothing would call */
export function checkPlugins(all: readonly unknown[], settings: { readonly directExecution: boolean }): void {
  if (all.length === 0 || !settings.directExecution) return;
  throw new OperatorError('Conflicting settings', [
    'DIRECT_EXECUTION is on, but only Apollo Server calls plugins: unset it, or remove the plugins from plugins.ts',
  ]);
}

/** The name by which Apollo Server knows one of its own plugins. */
export const readPluginId = (plugin: object): unknown => Reflect.get(plugin, '__internal_plugin_id__');

/**
 * True if the list has `ApolloServerPluginDisableSuggestions`. The plugin edits the errors of Apollo Server's validation, but clients
 * get the errors of the pipeline.
 */
export const disablesSuggestions = (all: readonly object[]): boolean =>
  all.some((plugin) => readPluginId(plugin) === 'DisableSuggestions');

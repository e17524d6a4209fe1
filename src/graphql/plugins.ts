import type { ApolloServerPlugin } from '@apollo/server';
import { OperatorError } from '../base/errors.js';
import type { PluginContext } from '../extensions/api.js';
import { createPublicCaller } from '../extensions/call.js';
import type { GatewayContext } from './context.js';

export type Plugin = ApolloServerPlugin<GatewayContext & PluginContext>;

/**
 * Returns a key that is equal only for callers who may share cached results. `store.key` is equal for callers who may
 * see the same data. The subject and the claims of the token are added, because a custom operation can depend on them.
 */
export const buildCallerCacheKey = ({ identity, store }: GatewayContext): string =>
  JSON.stringify([identity.subject, store.key, identity.claims]);

/** Returns the object that plugins get as `contextValue`. */
export const createPluginContext = (context: GatewayContext): GatewayContext & PluginContext => ({
  ...context,
  caller: createPublicCaller(context.identity),
  cacheKey: buildCallerCacheKey(context),
});

/** @throws OperatorError if there are plugins although DIRECT_EXECUTION bypasses Apollo Server, which would call them */
export function checkPlugins(
  pluginList: readonly unknown[],
  settings: { readonly directExecution: boolean },
): void {
  if (pluginList.length === 0 || !settings.directExecution) return;
  throw new OperatorError('Conflicting settings', [
    'DIRECT_EXECUTION is on, but only Apollo Server calls plugins: unset it, or remove the plugins from plugins.ts',
  ]);
}

/** Returns the id of one of Apollo Server's built-in plugins, or undefined for any other plugin. */
export const readPluginId = (plugin: object): unknown => Reflect.get(plugin, '__internal_plugin_id__');

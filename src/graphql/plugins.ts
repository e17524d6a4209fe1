import type { ApolloServerPlugin } from '@apollo/server';
import type { GatewayContext } from './context.js';

/**
 * Add plugins of Apollo Server here (https://www.apollographql.com/docs/apollo-server/integrations/plugins). With at least
 * one, each operation over HTTP passes the whole request life cycle of Apollo Server, which is several times slower.
 * Operations over WebSocket and event streams do not call plugins.
 */
export const plugins: readonly ApolloServerPlugin<GatewayContext>[] = [];

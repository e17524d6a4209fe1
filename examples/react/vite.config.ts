import { defineConfig } from 'vite';

const target = process.env.GATEWAY_URL ?? 'http://127.0.0.1:4000';

// `ws` forwards the WebSocket of subscriptions, too.
export default defineConfig({ server: { proxy: { '/graphql': { target, ws: true } } } });

/** The browser UIs. In a file of its own, so that `config` loads no HTTP server. */
export const pageNames = ['console', 'graphiql', 'playground'] as const;
export type PageName = (typeof pageNames)[number];

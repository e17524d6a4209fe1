/** The names of the browser UIs. They have their own file, so that `src/config` can import them without the HTTP server. */
export const pageNames = ['console', 'graphiql', 'playground'] as const;
export type PageName = (typeof pageNames)[number];

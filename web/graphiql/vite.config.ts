import { defineConfig } from 'vite';

/** Extends the configuration in tools/build/build-pages.ts. */
export default defineConfig({
  resolve: {
    // The index of graphql-js imports the function by this path. A replacement that begins with a slash is in the folder of the page.
    alias: [{ find: /^\.\/buildClientSchema\.mjs$/, replacement: '/client-schema.ts' }],
  },
});

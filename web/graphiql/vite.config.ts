import { defineConfig } from 'vite';

/** Extends the configuration in tools/build/build-pages.ts. */
export default defineConfig({
  resolve: {
    alias: [
      // The index of graphql-js imports the function by this path. A replacement that begins with a slash is in the folder of the page.
      { find: /^\.\/buildClientSchema\.mjs$/, replacement: '/client-schema.ts' },
      // Its main file contains copies of its dependencies, whose versions the bill of materials could not name.
      { find: /^minimatch$/, replacement: 'minimatch/raw' },
    ],
  },
});

import { defineConfig } from 'vite';

/** Extends the configuration in tools/build/build-pages.ts. */
export default defineConfig({
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  // One file with all code of the first view compresses better than the many files that the view shares with lazy parts.
  build: {
    // Every browser that can run the console preloads modules itself.
    modulePreload: { polyfill: false },
    rolldownOptions: { output: { codeSplitting: { groups: [{ name: 'first-view', tags: ['$initial'] }] } } },
  },
});

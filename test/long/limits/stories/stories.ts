import type { Story } from '../story.js';
import { customCodeStories } from './custom-code.js';
import { fileStories } from './files.js';
import { readStories } from './reads.js';
import { requestStories } from './requests.js';
import { writeStories } from './writes.js';

export const stories: readonly Story[] = [
  ...requestStories,
  ...readStories,
  ...writeStories,
  ...customCodeStories,
  ...fileStories,
];

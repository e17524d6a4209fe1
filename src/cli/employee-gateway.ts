#!/usr/bin/env node
import { exitOnUnsupportedNode } from '../base/node-version.js';

exitOnUnsupportedNode();
// A static import would be linked before the check, and an old Node.js lacks functions that the program imports.
await import('./main.js');

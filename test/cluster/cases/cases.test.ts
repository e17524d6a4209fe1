import { mainKinds } from './kinds.js';
import { describeCases } from './run-cases.js';

describeCases(mainKinds);

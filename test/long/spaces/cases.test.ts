// @module-tag tarantool-2: both versions must pass the same cases.
import { furtherKinds } from '../../cluster/cases/kinds.js';
import { describeCases } from '../../cluster/cases/run-cases.js';

describeCases(furtherKinds);

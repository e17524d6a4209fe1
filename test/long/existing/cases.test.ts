// @module-tag tarantool-2: existing spaces have other types and indexes there.
import { furtherKinds } from '../../cluster/cases/kinds.js';
import { describeCases } from '../../cluster/cases/run-cases.js';

describeCases(furtherKinds);

import { furtherKinds } from '../../cluster/cases/kinds.js';
import { describeCases } from '../../cluster/cases/run-cases.js';

describeCases(furtherKinds);

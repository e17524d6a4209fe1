// @module-tag tarantool-2: both versions must pass the same cases.
import { furtherKinds } from '../../cluster/cases/kinds.js';
import { describeCases } from '../../cluster/cases/run-cases.js';
import { isBeforeRelease, isTarantoolAtLeast } from '../../support/needs.js';

/** In the gate, Tarantool 2 gets one kind with the role and one without. */
const kindsOfTarantool2 = furtherKinds.filter(
  ({ name }) => name === 'existing' || name === 'plain-unsharded',
);

describeCases(isBeforeRelease || isTarantoolAtLeast('3') ? furtherKinds : kindsOfTarantool2);

import { declareManySpaces, type Shape } from '../../tools/testkit/many-spaces.js';
import { sectionOf } from '../../tools/testkit/private-config.js';
import { declare } from './spaces.js';

/** The spaces of a large application: all refer to `organizations`, and each also to its predecessor. */
export function createManySpaces(shape: Shape) {
  const config = { roles_cfg: { 'roles.records': {} } };
  declareManySpaces(shape)(config);
  return declare(sectionOf(config, 'roles_cfg', 'roles.records', 'spaces'));
}

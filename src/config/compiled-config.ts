import { memoize } from '../base/memoize.js';
import { runInSlices } from '../base/slices.js';
import {
  type CompiledDeclaration,
  compileDeclaration,
  type DeclarationToCompile,
} from '../records/declaration/compile.js';

/** Resolves to the declaration of a config.yaml as the cluster stores it. Each parsed file is compiled once, when it is first needed. */
export const compileConfig = memoize((cluster: DeclarationToCompile): Promise<CompiledDeclaration> =>
  runInSlices(compileDeclaration(cluster)),
);

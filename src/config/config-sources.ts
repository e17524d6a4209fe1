import { isDeepStrictEqual } from 'node:util';
import { asObject } from '../base/json.js';
import { type ConfigMap, mergeScopes, valueAt } from './scopes.js';

/** The options by which Tarantool loads configuration from outside config.yaml. */
const externalSources = [
  { path: ['include'], problem: 'include: the gateway reads one file' },
  { path: ['config', 'etcd'], problem: 'config.etcd: the gateway does not read a configuration in etcd' },
  {
    path: ['config', 'storage'],
    problem: 'config.storage: the gateway does not read a configuration in a remote storage',
  },
];

/** Returns everything that the gateway derives from a parsed config.yaml. */
type InterpretConfig = (document: ConfigMap) => unknown;

/** Returns problems with the parts of a config.yaml that the nodes would apply, but that the gateway cannot. */
export function checkSources(document: ConfigMap, interpret: InterpretConfig): readonly string[] {
  const problems = externalSources
    .filter(({ path }) => valueAt(document, ...path) != null)
    .map(({ problem }) => `${problem}: set CLUSTER_CONFIG to a file that has all of it, and not this option`);
  if (problems.length > 0) return problems;
  return checkConditionalSections(document, interpret);
}

/**
 * Whether a section of `conditional` applies depends on the Tarantool version of a node, which the gateway does not
 * know. So a section is a problem unless `interpret` gives the same result with and without it.
 */
function checkConditionalSections(document: ConfigMap, interpret: InterpretConfig): readonly string[] {
  const { conditional } = document;
  if (!Array.isArray(conditional)) return [];

  // `mergeScopes` copies and normalizes its input. The document alone goes through it too, so that only a section can cause a difference.
  const withoutSections = interpret(mergeScopes(document));
  return conditional.flatMap((section, index) => {
    const withSection = interpret(mergeScopes(document, asObject(section)));
    if (isDeepStrictEqual(withSection, withoutSections)) return [];
    return [
      `conditional[${index}] changes nodes, users, spaces or timeouts, and the gateway does not know the version of the nodes: move these out of it`,
    ];
  });
}

/**
 * The files and folders of the package that the served manual may show. The manual needs no token, so none of them may be a file into
 * which a user puts passwords, such as the configuration of the cluster. build.sh has the same list.
 */
export const manualSources = [
  'docs',
  'examples',
  'README.md',
  'CHANGELOG.md',
  'cluster/instances.enabled/employees/replicaset/default_options.lua',
];

/**
 * Returns the GraphQL type for the state of the archive, in the schema language. A user's project can already have a type with this
 * name, so `allocateName` returns a name that is still free.
 */
export function printArchiveTypes(allocateName: (wanted: string) => string): string {
  const status = allocateName('ArchiveStatus');
  return `
    "The state of the continuous backup that the command \`archive\` keeps."
    type ${status} {
      "Time since the newest moment that the archive has. Up to about 2 s for a healthy archive."
      ageSeconds: Float!
      "Whether the command has reported to the leader in the last 15 s. A running archive is behind while it copies or catches up."
      isRunning: Boolean!
    }

    extend type Topology {
      "Null if the cluster has no archive, and while there is no leader."
      archive: ${status}
    }
  `;
}

version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # Leaves time for a compromised release to be withdrawn. Security updates do not wait.
    cooldown:
      default-days: 7
    versioning-strategy: increase
    groups:
      libraries:
        update-types: [minor, patch]
        # Their updates need an edit of tools/build/libraries/vendored.yaml, which must not hold up the group.
        exclude-patterns: [graphiql, jiti, prettier, yauzl]
    ignore:
      # The types are those of the oldest supported Node.js.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ['*']

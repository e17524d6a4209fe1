import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { compareVersions } from '../../src/config/options/versions.js';
import type { Change, List } from '../../tools/testkit/check-changes.js';
import type { Adjust } from '../../tools/testkit/private-config.js';

const directory = join(import.meta.dirname, 'releases');

/** The versions that are described here, oldest first. */
export const releases = readdirSync(directory).toSorted(compareVersions);

/** The path of a file that describes a released version. */
export const releasedFile = (version: string, ...names: readonly string[]): string =>
  join(directory, version, ...names);

export const readReleased = (version: string, ...names: readonly string[]): string =>
  readFileSync(releasedFile(version, ...names), 'utf8');

/** The last release. Only its programs are promised to keep working. */
export const lastRelease = releases.at(-1) ?? '';

/** The config.yaml of a release for one engine, with the nodes of a test. The changelog tells users of 0.1.0 to adopt that of 0.3.0. */
export const withConfigOf =
  (version: string, engine: string): Adjust =>
  (config) => {
    const { groups } = config;
    for (const key of Object.keys(config)) delete config[key];
    const text = readReleased(version === '0.1.0' ? '0.3.0' : version, engine, 'config.yaml');
    Object.assign(config, parse(text), { groups });
  };

/** The employees before the operations, and the events that the release sent from that cursor on. */
export interface RecordedChanges {
  readonly list: List;
  readonly changes: readonly Change[];
}

/** One operation, and the data that the release returned. */
export interface Recorded {
  readonly query: string;
  readonly variables: object;
  readonly data: unknown;
}

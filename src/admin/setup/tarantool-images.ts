/* Keeps the Tarantool of an existing deployment. An upgrade of Tarantool has its own steps, so it must not come with that of the package. */
import { ConfigError } from '../../base/errors.js';
import { findSafeUpgrade } from '../../config/options/versions.js';
import { computeChecksum, type GeneratedFile } from './project-files.js';

export const dockerfilePath = 'deploy/Dockerfile';

/** The image that earlier versions of the package have generated. */
const formerImage = 'tarantool/tarantool:3.3.5';

/** The checksums of their Dockerfiles with that image. Nothing else tells the image of a project that has deleted the file. */
const formerChecksums = new Set([
  'c34c0d86ca36f8835a2423b53d5634e110f303b06181614072490e12a14f3c24',
  '13d8d232cb8da620aeeca663bc519083d118927cc165405253189e4e25bd0e28',
]);

/** Captures the image of the stages `tools` and `node`. */
const tarantoolImage = /(?<=^FROM )\S+(?= AS (?:tools|node)\s*$)/gim;

/** The Dockerfile of a project before this run of `setup`. */
export interface ExistingDockerfile {
  /** Null if the project has no such file. */
  readonly text: string | null;
  /** The checksum of the text that the previous run has generated. */
  readonly lastChecksum: string | undefined;
}

/**
 * Returns the Dockerfile to generate, and a line for the user if the project stays behind the image of a new deployment.
 * @throws ConfigError if the project's image is unsafe
 */
export function keepTarantoolImage(
  shipped: GeneratedFile,
  existing: ExistingDockerfile,
): { readonly file: GeneratedFile; readonly notes: readonly string[] } {
  const withImage = (image: string) => shipped.text.replace(tarantoolImage, () => image);
  const shippedImage = findNodeImage(shipped.text);
  const usedImage = findNodeImage(existing.text ?? '');
  if (usedImage !== undefined) assertSafeImage(usedImage);

  // If the rest of the file is as in the previous run, the same text is generated again: the user's edits then cause no conflict.
  const knownTexts = [shipped.text, withImage(formerImage)];
  const previousText = knownTexts.find((text) => computeChecksum(text) === existing.lastChecksum);
  const knownImage =
    usedImage ?? (formerChecksums.has(existing.lastChecksum ?? '') ? formerImage : undefined);
  const text = previousText ?? (knownImage === undefined ? shipped.text : withImage(knownImage));

  const keptImage = usedImage ?? findNodeImage(text);
  const isBehind = keptImage === formerImage;
  const note = `${dockerfilePath} keeps ${keptImage}, and a new deployment gets ${shippedImage}: see "Upgrade Tarantool" in docs/upgrading.md`;
  return { file: { path: shipped.path, text }, notes: isBehind ? [note] : [] };
}

/** Captures the version in the tag of an official image. A tag without a patch stands for the latest release of its series. */
const taggedVersion = /tarantool\/tarantool:(?<series>\d+\.\d+)(?:\.(?<patch>\d+))?/;

function assertSafeImage(image: string): void {
  const { series, patch = '999' } = taggedVersion.exec(image)?.groups ?? {};
  const upgrade = series === undefined ? undefined : findSafeUpgrade(`${series}.${patch}`);
  if (upgrade === undefined) return;
  throw new ConfigError(`Invalid ${dockerfilePath}`, [
    `${image} is unsafe in a failover: use ${upgrade}, or 3.7 or later ("Upgrade Tarantool" in docs/upgrading.md)`,
  ]);
}

/** The stage of the nodes is the last. */
const findNodeImage = (dockerfile: string): string | undefined => dockerfile.match(tarantoolImage)?.at(-1);

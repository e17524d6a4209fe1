/* Keeps the Tarantool of an existing deployment. An upgrade of Tarantool has its own steps, so it must not come with that of the package. */
import { ConfigError } from '../../base/errors.js';
import { isBelowMinTarantool, upgradeTarantoolAdvice } from '../../config/options/versions.js';
import { computeChecksum, type GeneratedFile } from './project-files.js';

export const dockerfilePath = 'deploy/Dockerfile';

/** The images that `setup` has written in earlier releases. */
const formerImages = ['tarantool/tarantool:3.3.5', 'tarantool/tarantool:3.8.0'];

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
 * Returns the Dockerfile to generate.
 * @throws ConfigError if an image of the project has too old a Tarantool
 */
export function keepTarantoolImage(shipped: GeneratedFile, existing: ExistingDockerfile): GeneratedFile {
  const { text: existingText, lastChecksum } = existing;
  const usedImages = existingText?.match(tarantoolImage) ?? [];
  for (const image of usedImages) assertSupportedImage(image);

  // The stage of the nodes is the last.
  const usedImage = usedImages.at(-1);
  // If the shipped file is as in the previous run, the same text is generated again: the user's edits then cause no conflict.
  if (existingText === null || usedImage === undefined || computeChecksum(shipped.text) === lastChecksum)
    return shipped;

  const hasOtherEdits = formerImages.every(
    (image) => computeChecksum(withImage(existingText, image)) !== lastChecksum,
  );
  const file = { path: shipped.path, text: withImage(shipped.text, usedImage) };
  return hasOtherEdits ? file : { ...file, includesEdits: true };
}

const withImage = (dockerfile: string, image: string): string =>
  dockerfile.replace(tarantoolImage, () => image);

/** Captures the version in the tag of an official image. A tag without a patch stands for the latest release of its series. */
const taggedVersion = /tarantool\/tarantool:(?<series>\d+\.\d+)(?:\.(?<patch>\d+))?/;

function assertSupportedImage(image: string): void {
  const { series, patch = '999' } = taggedVersion.exec(image)?.groups ?? {};
  if (series === undefined || !isBelowMinTarantool(`${series}.${patch}`)) return;
  throw new ConfigError(`Nothing was written: ${dockerfilePath} has the image ${image}`, [
    upgradeTarantoolAdvice,
    'change both images of Tarantool in that file, and restart the nodes with the package that they run now',
  ]);
}

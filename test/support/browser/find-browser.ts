import { access, constants } from 'node:fs/promises';
import { delimiter, join } from 'node:path';

/** In the order of preference. The headless shell opens a page in half the time, because it builds no browser window around it. */
const chromiumNames = [
  'chromium-headless-shell',
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
];

/** Path of a browser that playwright can drive: `CHROMIUM`, or the first on the PATH; null when there is none. */
export const findChromium = (): Promise<string | null> => findBrowser('CHROMIUM', chromiumNames);

/** Path of Firefox: `FIREFOX`, or the first on the PATH; null when there is none. */
export const findFirefox = (): Promise<string | null> => findBrowser('FIREFOX', ['firefox-esr', 'firefox']);

async function findBrowser(variable: string, names: readonly string[]): Promise<string | null> {
  const wanted = process.env[variable];
  if (wanted !== undefined && wanted !== '') return wanted;
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  for (const path of names.flatMap((name) => folders.map((folder) => join(folder, name)))) {
    if (await isExecutable(path)) return path;
  }
  return null;
}

async function isExecutable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}

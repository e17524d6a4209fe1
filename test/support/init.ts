import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { CommandArguments, type GivenOption } from '../../src/cli/command-arguments.js';
import { runInitCommand } from '../../src/cli/init.js';

/** Runs `init` in a new folder `shop` with these files. Resolves to the folder and the output. */
export async function runInit(files: Readonly<Record<string, string>>, options: readonly GivenOption[] = []) {
  const folder = await createFolder(files);
  return { folder, output: await runInitIn(folder, options) };
}

/** Resolves to a new folder `shop` with these files, which lasts as long as the test. */
export async function createFolder(files: Readonly<Record<string, string>>): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), 'init-'));
  onTestFinished(() => rm(parent, { recursive: true }));
  const folder = join(parent, 'shop');
  await mkdir(folder);
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  }
  return folder;
}

/** Resolves to the output. */
export async function runInitIn(folder: string, options: readonly GivenOption[] = []): Promise<string> {
  const previous = process.cwd();
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  process.chdir(folder);
  try {
    await runInitCommand(new CommandArguments([], options), { signal: new AbortController().signal });
    return write.mock.calls.map(([text]) => String(text)).join('');
  } finally {
    process.chdir(previous);
    write.mockRestore();
  }
}

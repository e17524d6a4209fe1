import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { buildProjectConfigText } from '../../../src/cli/project-config-text.js';

/** Returns the sections below `roles_cfg`, without the values that `init` chooses for each project. */
function readClusterSettings(configText: string): unknown {
  const withoutChoices = configText.replaceAll(/(password|uri): '.*'/g, '$1: chosen');
  const { roles_cfg: _project, ...settings } = parse(withoutChoices);
  return settings;
}

test.each(['blog', 'bookings', 'hr'])(
  'the example %s says how it differs from a file of init',
  async (name) => {
    const text = await readFile(join(packageRoot, 'examples', name, 'config.yaml'), 'utf8');
    expect(text).toContain(
      '# The rest is as `employee-gateway init` writes it, but with fixed ports and passwords',
    );
    expect(readClusterSettings(text)).toEqual(readClusterSettings(await buildProjectConfigText()));
  },
);

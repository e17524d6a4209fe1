import { z } from 'zod';
import { ConfigError, getErrorMessage } from '../../base/errors.js';
import { exposureSchema } from './exposure.js';

export const platforms = ['systemd', 'compose', 'kubernetes'] as const;
export type Platform = (typeof platforms)[number];

export const statePath = 'deploy/setup.json';

const stateSchema = z.strictObject({
  platform: z.enum(platforms),
  hosts: z
    .strictObject({
      nodes: z.record(z.string(), z.string()),
      gateways: z.array(z.string()).min(1).readonly(),
      proxies: z.array(z.string()).readonly(),
      certificate: z.string().nullable(),
      archive: z.string().nullable().default(null),
      isSingleServer: z.literal(true).optional(),
    })
    .optional(),
  /** What the proxy of each platform forwards. */
  exposures: z.partialRecord(z.enum(platforms), exposureSchema).optional(),
  /** The SHA-256 of each file as `setup` has last generated it, by its path. A file with another checksum has been edited. */
  checksums: z.record(z.string(), z.string()),
});

/** What `setup` remembers between its runs. The file has no secret, and belongs in version control. */
export type SetupState = z.infer<typeof stateSchema>;

/** @throws ConfigError */
export function parseState(text: string): SetupState {
  try {
    return stateSchema.parse(JSON.parse(text));
  } catch (cause) {
    const reason = cause instanceof z.ZodError ? z.prettifyError(cause) : getErrorMessage(cause);
    const fix = 'take the file from version control, or delete it and name the hosts again in the same order';
    throw new ConfigError(`Invalid ${statePath}`, [reason, fix], { cause });
  }
}

export const formatState = (state: SetupState): string => `${JSON.stringify(state, null, 2)}\n`;

import type { Commands } from '../command.js';

export const backupCommands = {} satisfies Commands;

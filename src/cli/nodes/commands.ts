import type { Commands } from '../command.js';

export const nodeCommands = {} satisfies Commands;

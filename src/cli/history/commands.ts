import type { Commands } from '../command.js';

export const historyCommands = {} satisfies Commands;

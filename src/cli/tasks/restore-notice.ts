import type { Terminal } from '../../base/terminal.js';
import { loadProject, type ProjectConfig } from '../../extensions/load.js';
import { isPausable, resumeAdvice } from '../../tasks/pause.js';

/** Says that restored nodes begin paused, if the project has tasks or `expires`. */
export async function mentionPauseOfRestore(project: ProjectConfig, terminal: Terminal): Promise<void> {
  const isConcerned = await loadProject(project, { reportUnsafeTask: () => {} }).then(
    ({ tasks }) => isPausable({ tasks, spaces: project.spaces }),
    // The host of a node can lack what the project's code needs. That code can have tasks, and must not fail a restore.
    () => true,
  );
  if (isConcerned)
    terminal.say(`Tasks, schedules and expiry are paused. When the nodes run, ${resumeAdvice}`);
}

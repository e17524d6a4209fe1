import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import type { LocalProcessAction, LocalProcessStatus, LocalNodeControl } from '../http/local-nodes.js';
import type { LocalNodes } from './local-nodes.js';
import type { NodeProcess } from './node-process.js';

/** How long to wait for the effect of a signal. That normally takes a millisecond, but can take much longer on a busy machine. */
const signalTimeoutMs = 2_000;
const pollIntervalMs = 2;

type ProcessState = LocalProcessStatus['state'];
type SignalAction = Exclude<LocalProcessAction, 'start'>;
/** `refusal` tells the user why the action was not carried out. */
type ActionResult = 'done' | { readonly refusal: string };

const signalsByAction: Readonly<
  Record<SignalAction, { signal: NodeJS.Signals; expectedState: ProcessState }>
> = {
  kill: { signal: 'SIGKILL', expectedState: 'ended' },
  freeze: { signal: 'SIGSTOP', expectedState: 'frozen' },
  resume: { signal: 'SIGCONT', expectedState: 'running' },
};

/** Starts, kills, freezes and resumes the Tarantool nodes on this machine, for the buttons of the web console. */
export class NodeControl implements LocalNodeControl {
  readonly #nodes: LocalNodes;
  readonly #print: (line: string) => void;

  constructor(nodes: LocalNodes, print: (line: string) => void) {
    this.#nodes = nodes;
    this.#print = print;
  }

  /** Resolves to the name and the process state of each node. */
  async list(): Promise<readonly LocalProcessStatus[]> {
    const nodes = this.#nodes.names.map(async (name) => {
      const state = await readProcessState(this.#nodes.process(name));
      return { name, state };
    });
    return Promise.all(nodes);
  }

  /** Carries out an action on a node, and resolves when it has taken effect. */
  async act(name: string, action: LocalProcessAction): Promise<ActionResult> {
    if (!this.#nodes.names.includes(name)) return { refusal: `Unknown node ${name}` };
    return action === 'start' ? this.#startNode(name) : this.#signalNode(name, action);
  }

  async #startNode(name: string): Promise<ActionResult> {
    const oldProcess = this.#nodes.process(name);
    const state = await readProcessState(oldProcess);
    if (state !== 'ended') return { refusal: `${name} is running` };

    // The kernel can report the end before the exit event arrives. Until that event, `start` would skip the node as running.
    await oldProcess?.exited;
    const [newProcess] = await this.#nodes.start([name]);
    if (newProcess !== undefined) this.#print(`Started ${name} (process ${newProcess.pid})`);
    return 'done';
  }

  async #signalNode(name: string, action: SignalAction): Promise<ActionResult> {
    const node = this.#nodes.process(name);
    const state = await readProcessState(node);
    if (node === undefined || state === 'ended') return { refusal: `${name} is not running` };

    const { signal, expectedState } = signalsByAction[action];
    node.signal(signal);
    const hadEffect = await waitForState(node, expectedState);
    if (!hadEffect) return { refusal: `${signal} had no effect on ${name}` };

    // The launcher prints the end of a killed node at its exit event, which can come after the kernel has reported that end.
    if (action === 'kill') await node.exited;
    else this.#print(`Sent ${signal} to ${name} (process ${node.pid})`);
    return 'done';
  }
}

/** Resolves to true when the process has the state, or to false after the timeout. */
async function waitForState(node: NodeProcess, state: ProcessState): Promise<boolean> {
  const deadlineAt = performance.now() + signalTimeoutMs;
  while ((await readProcessState(node)) !== state) {
    if (performance.now() > deadlineAt) return false;
    await delay(pollIntervalMs);
  }
  return true;
}

/** Asks the kernel for the state, because other processes can send signals too. `node` is undefined before its first start. */
async function readProcessState(node: NodeProcess | undefined): Promise<ProcessState> {
  if (node === undefined || node.hasExited()) return 'ended';
  const stat = await readFile(`/proc/${node.pid}/stat`, 'utf8').catch(() => '');
  if (stat === '') return 'ended';

  // The file has "pid (name) state ...": see proc(5).
  const stateLetter = stat.charAt(stat.lastIndexOf(')') + ') '.length);
  // T: stopped by a signal.
  if (stateLetter === 'T') return 'frozen';
  // Z: a zombie has closed its connections, but its exit event has not arrived yet.
  if (stateLetter === 'Z') return 'ended';
  return 'running';
}

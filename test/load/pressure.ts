/**
 * A machine that is too busy and has no free memory, as two cgroups of version 1. The rest of the
 * real machine keeps its memory, and its share of the processors.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';

const busyCount = 32;
const limitBytes = 512 * 2 ** 20;
const hogProgram = fileURLToPath(new URL('hog.ts', import.meta.url));

/** The cgroup of this process, or null if the controller is not mounted as version 1. */
function ownGroup(controller: string): string | null {
  const line = new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(.*)$`, 'm');
  const path = line.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
  const group = `/sys/fs/cgroup/${controller}${path}`;
  return path !== undefined && existsSync(group) ? group : null;
}

export function pressureObstacle(): string | null {
  const lacks = ownGroup('cpu') === null || ownGroup('memory') === null;
  return lacks ? 'the controllers cpu and memory of cgroup v1 are not mounted' : null;
}

export class Pressure {
  readonly #cpu: string;
  readonly #memory: string;
  readonly #children = new Set<ChildProcess>();
  #isOn = false;

  constructor(name: string) {
    this.#cpu = `${ownGroup('cpu')}/${name}`;
    this.#memory = `${ownGroup('memory')}/${name}`;
    for (const group of [this.#cpu, this.#memory]) mkdirSync(group);
    writeFileSync(`${this.#memory}/memory.limit_in_bytes`, String(limitBytes));
    writeFileSync(`${this.#memory}/memory.swappiness`, '0');
  }

  /** The process, and all that it starts from now on, feels the pressure. */
  include(pid: number): void {
    for (const group of [this.#cpu, this.#memory]) writeFileSync(`${group}/cgroup.procs`, `${pid}`);
  }

  /** The kernel can evict a page only from the group that has first read or written it. */
  async run(script: string): Promise<void> {
    await must(['sh', '-ec', `echo $$ >${this.#memory}/cgroup.procs; ${script}`]);
  }

  begin(): void {
    this.#isOn = true;
    const spin = `echo $$ >${this.#cpu}/cgroup.procs; while :; do :; done`;
    for (let count = 0; count < busyCount; count += 1) this.#keep(['sh', '-c', spin]);
    this.#keep([process.execPath, hogProgram, this.#memory]);
  }

  /** How often the kernel has killed for lack of memory, and has read a program's page again. */
  counts(): {readonly kills: number; readonly faults: number} {
    const count = (file: string, name: string): number => {
      const text = readFileSync(`${this.#memory}/${file}`, 'utf8');
      return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)?.[1]);
    };
    return {
      kills: count('memory.oom_control', 'oom_kill'),
      faults: count('memory.stat', 'pgmajfault'),
    };
  }

  end(): void {
    this.#isOn = false;
    for (const child of this.#children) child.kill('SIGKILL');
  }

  /** Call it when the included processes have ended. */
  async remove(): Promise<void> {
    for (const group of [this.#cpu, this.#memory]) {
      await waitFor(`${group} is gone`, () => {
        rmdirSync(group);
        return true;
      });
    }
  }

  #keep(argv: readonly string[]): void {
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...argv], {stdio: 'ignore'});
    this.#children.add(child);
    child.on('exit', () => {
      this.#children.delete(child);
      if (this.#isOn) this.#keep(argv);
    });
  }
}

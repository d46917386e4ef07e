/** A volume group of an emulated LVM on all nodes: metadata that they share, activation of each. */

import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {readState, writeState} from '../../emulators/state-file.ts';
import {quickNode} from '../../quick-node.ts';
import type {Cluster} from '../harness/cluster.ts';
import type {ClusterNode} from '../harness/node.ts';

const emulator = fileURLToPath(new URL('../../emulators/lvm.ts', import.meta.url));
const programs = ['vgs', 'vgchange', 'pvscan'];

interface Group {
  readonly tags: readonly string[];
  readonly volumes: readonly string[];
  readonly diskOn?: Readonly<Record<string, string>>;
  readonly hidden?: boolean;
  readonly busyOn?: Readonly<Record<string, readonly string[]>>;
}

export class Lvm {
  readonly #file: string;
  readonly #group: string;

  private constructor(file: string, group: string) {
    this.#file = file;
    this.#group = group;
  }

  static async install(cluster: Cluster, group: string): Promise<Lvm> {
    const lvm = new Lvm(join(cluster.shared, 'lvm.json'), group);
    for (const node of cluster.nodes) await lvm.plug(node);
    return lvm;
  }

  /** The programs in the first folder of the node's PATH, and a device-mapper of its own. */
  async plug(node: ClusterNode): Promise<void> {
    await node.must(['mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', '/sys/block']);
    await node.must(['mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', '/usr/local/sbin']);
    for (const program of programs) {
      const words = quickNode(emulator, this.#file, program, '"$@"');
      const text = `#!/bin/sh\nexec ${words.join(' ')}\n`;
      const path = `/usr/local/sbin/${program}`;
      await node.must(['sh', '-c', `cat > ${path} && chmod 755 ${path}`], {input: text});
    }
  }

  set(group: Group): void {
    writeState(this.#file, {[this.#group]: group});
  }

  get tags(): readonly string[] {
    const groups = readState(this.#file) as Record<string, Group>;
    return groups[this.#group]!.tags;
  }
}

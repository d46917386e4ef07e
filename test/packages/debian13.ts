/**
 * Machines with Debian 13: nodes of the cluster harness that boot its systemd. They reach only each
 * other, so `apt install` finds the packages of the manual in its cache.
 */

import {mkdtempSync, rmSync} from 'node:fs';
import {afterAll, beforeAll, expect} from 'vitest';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster, ClusterOptions} from '../cluster/harness/cluster.ts';
import {diskPath, type ClusterNode} from '../cluster/harness/node.ts';
import {block} from '../cluster/kit/tutorial.ts';
import {page} from '../docs/pages.ts';
import {formerBlocks, recipeBlocks} from '../recipes/kit/blocks.ts';
import {debian13Base} from './base.ts';
import {buildKind} from './build.ts';

/** Longer than anything that apt does here on a busy machine. */
const typedMs = 900_000;

export const installEtcd = 'apt install etcd-server';
export const installPatroni = 'apt install patroni python3-etcd etcd-client';
const installs = [
  block('apt install nginx'),
  ...formerBlocks('postgresql-fencing').map(({text}) => text),
  ...recipeBlocks('postgresql-replication').map(({text}) => text),
  installEtcd,
  installPatroni,
].flatMap((text) => text.match(/^apt install .+$/gm) ?? []);

const [, installOurs = '', version = ''] =
  /`(apt install \.\/understudy_(\S+)_amd64\.deb)`/.exec(page('docs/install.md').text) ?? [];

/** ipmitool first asks a controller for its ciphers, which the simulated one does not answer. */
export const chooseCipher = `dpkg-divert --no-rename \
  --divert /usr/bin/ipmitool-itself /usr/bin/ipmitool
printf '#!/bin/sh\\nexec ipmitool-itself -C 3 "$@"\\n' >/usr/bin/ipmitool
chmod 755 /usr/bin/ipmitool`;

export class Debian13 {
  readonly node: ClusterNode;
  readonly name: string;

  constructor(node: ClusterNode) {
    this.node = node;
    this.name = node.name;
  }

  /** Types commands into a shell of root. The first that fails is a failure of the test. */
  type(commands: string): Promise<string> {
    const options = {deadlineMs: typedMs, env: {DEBIAN_FRONTEND: 'noninteractive'}};
    return this.node.must(['bash', '--norc', '-ec', commands], options);
  }
}

export interface Debian13Options extends ClusterOptions {
  /** Fills the machines' directory /packages. The test then installs understudy itself. */
  readonly supply?: (packages: string) => Promise<void>;
}

/** A test on fresh machines that know each other's names, and have installed our package. */
export function debian13Test(
  title: string,
  {supply, ...options}: Debian13Options,
  body: (machines: readonly Debian13[], cluster: Cluster) => Promise<void>,
): void {
  const system = {root: '', options: [] as string[]};
  let packages: string;
  beforeAll(async () => {
    packages = mkdtempSync('/var/tmp/ha-packages-');
    await (supply?.(packages) ?? buildKind(packages, {kind: 'amd64', version}));
    system.root = await debian13Base(installs);
    system.options.push(`--bind-ro=${packages}:/packages`);
    if (options.disk !== 'none') system.options.push(`--bind=${diskPath}`);
  });
  afterAll(() => rmSync(packages, {recursive: true, force: true}));
  clusterTest(title, {...options, system}, async (cluster) => {
    const machines = cluster.nodes.map((node) => new Debian13(node));
    const hosts = cluster.nodes.map(({name, number}) => `10.50.0.${number} ${name}\n`).join('');
    const names = `echo '127.0.0.1 localhost\n${hosts}' >/etc/hosts`;
    const prepare = supply === undefined ? `${names}; cd /packages; ${installOurs}` : names;
    await Promise.all(machines.map((machine) => machine.type(prepare)));
    expect(await machines[0]!.type('systemctl show --value -p Version')).toMatch(/^257\./);
    await body(machines, cluster);
  });
}

/**
 * Debian's nginx as a unit of systemd 257, with its lease from a witness on etcd 3.5. That systemd
 * hangs if it starts a command in a frozen group, and the guard would then reset the machine.
 */

import {expect} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {joinNodes} from '../cluster/kit/dialogue.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {block, takeoverMs, untilAnswer, untilStatus} from '../cluster/kit/tutorial.ts';
import {debian13Test, installEtcd, type Debian13} from './debian13.ts';
import {clusterConf} from './service.ts';

const webConf = `[DEFAULT]
nodes = node1 node2
[ip#1]
ipname = 10.50.0.100
ipdev = eth0
[systemd#1]
unit = nginx.service
`;
const group = '/sys/fs/cgroup/system.slice/nginx.service';
const well = /^cluster ha: OK .*takeover possible/;
const write = (path: string, text: string): string => `cat >${path} <<'END'\n${text}END\n`;

const addPage = `echo 'server { listen 8080; return 200 reloaded; }' >/etc/nginx/conf.d/more.conf`;

/**
 * A reload while the whole group is frozen, as it is at the deadline, or after a guard of release
 * 0.4. Guard and daemon stand still until process 1 hangs in it.
 */
const reloadFrozenGroup = `ours="$(cat /sys/fs/cgroup/system.slice/ha.service/cgroup.procs)"
kill -STOP $ours || true
echo 1 >${group}/cgroup.freeze
systemctl --no-block reload nginx >/dev/null 2>&1 &
timeout 60 sh -c 'until grep -q . ${group}/cgroup.procs; do sleep 0.01; done'
kill -CONT $ours || true`;

class Story {
  readonly #cluster: Cluster;
  readonly #one: Debian13;
  readonly #two: Debian13;
  readonly #witness: Debian13;

  constructor(machines: readonly Debian13[], cluster: Cluster) {
    this.#cluster = cluster;
    [this.#one, this.#two, this.#witness] = machines as [Debian13, Debian13, Debian13];
  }

  async setUp(): Promise<void> {
    const nodes = [this.#one, this.#two];
    const web = `${block('apt install nginx')}${block('index.html')}`;
    await Promise.all([...nodes.map((one) => one.type(web)), this.#witness.type(installEtcd)]);
    expect(await this.#witness.type('etcd --version')).toContain('Version: 3.5.');
    await this.#one.type(`${write('/etc/ha/cluster.conf', clusterConf)}ha init`);
    await joinNodes(this.#one.node, this.#two.node, {unknown: false});
    for (const node of nodes) await node.type(block('enable --now ha'));
    await untilStatus(this.#one.node, /2\/2 nodes/);
    const added = await this.#witness.type('ha witness create 10.50.0.3; ha witness add blue');
    // etcd warns about its unencrypted ports on loopback when it starts.
    const warnings = await this.#witness.type('journalctl -u ha-witness-etcd -o cat -p warning');
    expect(warnings).toContain('"level":"warn"');
    await this.#one.type(`ha witness use ${/\S{100,}/.exec(added)![0]}`);
    await this.#one.type(`${write('/etc/ha/web.conf', webConf)}ha apply`);
    await this.#untilWell();
  }

  /** The same master goes on, and reads the configuration that it was told to read meanwhile. */
  async reloadAndResume(): Promise<void> {
    const master = await this.#mainPid();
    await this.#cluster.network.isolate('witness');
    await this.#suspend();
    await this.#one.type(`${addPage}\n${reloadFrozenGroup}`);
    await this.#expectSystemdAtWork();
    await this.#cluster.network.heal();
    await this.#untilWell();
    const ask = async () => (await this.#one.node.exec(['curl', '-s', 'localhost:8080'])).stdout;
    await waitFor('the reload has taken effect', async () => (await ask()) === 'reloaded');
    expect(await this.#mainPid()).toBe(master);
  }

  /** The new server is ended while the node is still cut off. */
  async restartFromOutside(): Promise<void> {
    await this.#cluster.network.isolate('witness');
    await this.#suspend();
    // It fails if the guard's stop comes before the end of its start.
    await this.#one.type('systemctl restart nginx || true');
    await this.#untilStopped();
    await this.#cluster.network.heal();
    await this.#untilWell();
  }

  /** A request waits in the queue of the frozen server. It would be logged if that ran again. */
  async takeOver(): Promise<void> {
    await this.#suspend();
    const late = await this.#one.node.start(['curl', '-sS', 'localhost/too-late'], 'curl');
    const queue = `ss -Htn state established '( sport = :80 )'`;
    await waitFor('the request waits', async () => /^[1-9]/.test(await this.#one.type(queue)));
    await this.#one.type('systemctl --no-block reload nginx');
    await untilAnswer(this.#two.node, 'node2', takeoverMs);
    await this.#cluster.network.heal();
    await this.#untilStopped();
    expect(await late.ended).not.toBe(0);
    const log = await this.#one.type('cat /var/log/nginx/access.log');
    expect([log.includes('GET / '), log.includes('too-late')]).toEqual([true, false]);
    await untilStatus(this.#two.node, well, takeoverMs);
    await this.#two.type('ha switch web');
    await this.#untilWell();
  }

  /** The shell of the operator may still do all that the unit of the daemon may not. */
  async confineDaemon(): Promise<void> {
    const codes = async () => (await this.#two.type('ha check')).match(/HA_CONF_GUARD_NO_\w+/g);
    expect(await codes()).toBeNull();
    const confined = '[Service]\nSystemCallFilter=~@reboot\nProtectControlGroups=yes\n';
    await this.#two.type(`mkdir -p /etc/systemd/system/ha.service.d
${write('/etc/systemd/system/ha.service.d/confined.conf', confined)}
systemctl daemon-reload; systemctl restart ha`);
    const expected = ['HA_CONF_GUARD_NO_CGROUPS', 'HA_CONF_GUARD_NO_RESET'];
    await expect.poll(async () => (await codes())?.toSorted(), {timeout: 60_000}).toEqual(expected);
  }

  async #suspend(): Promise<void> {
    await this.#cluster.network.isolate('node1');
    const isSheltered = `grep -qx 'frozen 1' ${group}/ha-frozen/cgroup.events
      grep -q . ${group}/ha-frozen/cgroup.procs`;
    await waitFor('nginx is suspended', () => this.#one.type(isSheltered), takeoverMs);
    await untilStatus(this.#one.node, /SUSPENDED/);
  }

  async #expectSystemdAtWork(): Promise<void> {
    const show = 'systemctl show --value -p ExecReload nginx';
    const hasBegun = async () => / pid=[1-9]/.test(await this.#one.type(show));
    await waitFor('systemd has started the reload', hasBegun);
    expect(await this.#one.type('systemd-run --quiet --pipe echo answered')).toBe('answered\n');
    await untilStatus(this.#one.node, /SUSPENDED/);
  }

  /** A machine that has reset itself stays off, and then this fails. */
  async #untilStopped(): Promise<void> {
    const {node} = this.#one;
    const isStopped = async () => (await askStatus(node)).stateOf('web', 'node1') === 'STOPPED';
    await waitFor('node1 has stopped the service', isStopped, takeoverMs);
    expect(node.pidsOf('nginx')).toEqual([]);
  }

  async #untilWell(): Promise<void> {
    await untilAnswer(this.#two.node, 'node1', takeoverMs);
    for (const {node} of [this.#one, this.#two]) await untilStatus(node, well, takeoverMs);
  }

  #mainPid(): Promise<string> {
    return this.#one.type('systemctl show --value -p MainPID nginx');
  }
}

debian13Test(
  'a suspended unit is reloaded, resumed, restarted and taken over, and no machine is reset',
  {nodes: ['node1', 'node2', 'witness'], disk: 'none'},
  async (machines, cluster) => {
    const story = new Story(machines, cluster);
    await story.setUp();
    await story.reloadAndResume();
    await story.takeOver();
    await story.restartFromOutside();
    await story.confineDaemon();
  },
);

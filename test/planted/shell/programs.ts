/** Slips in what is believed of programs that are not ours: each was one once. */

import type {Defect} from '../defect.ts';

export const programs: readonly Defect[] = [
  {
    name: 'a container that podman has given up is down while a process of it is left',
    file: 'drivers/container/image/driver.ts',
    find: 'code === unseenEnd ? await lookBehind(act, id) : null',
    replace: 'null',
    by: {test: 'test/conformance/podman.test.ts', title: 'did not see end'},
  },
  {
    name: 'a container of LXC is down as soon as its watcher is gone',
    file: 'drivers/container/lxc/driver.ts',
    find: 'const left = await firsts.left(keyOf(resource));',
    replace: 'const left = null;',
    by: {test: 'test/conformance/lxc.test.ts', title: 'goes on without its watcher'},
  },
  {
    name: 'a file system is down after a lazy unmount, and is written',
    file: 'drivers/fs/mount/inspect-mount.ts',
    find: 'const used = await usedByKernel(disks);',
    replace: 'const used = null;',
    by: {test: 'test/drivers/fs/still-written.test.ts', title: 'after a lazy unmount'},
  },
  {
    name: 'a script that does not know the word status says that nothing runs',
    file: 'drivers/kit/verdict.ts',
    find: 'if (usagePattern.test(',
    replace: 'if (!usagePattern.test(',
    by: {test: 'test/conformance/init-scripts.test.ts', title: 'knows no status'},
  },
  {
    name: 'a check that could not be begun as its user says that nothing runs',
    file: 'drivers/kit/call.ts',
    find: '(before.length === 0 ? null : launchFault(result))',
    replace: 'null',
    by: {test: 'test/drivers/run-as.test.ts', title: 'is no check that says no'},
  },
  {
    name: 'the check passes a script that would not run',
    file: 'config/io/host.ts',
    find: "return (await executionFault(path, found)) ?? '';",
    replace: "return '';",
    by: {test: 'test/config/io/read-directory.test.ts', title: 'in the same words'},
  },
  {
    name: 'half an answer of ifconfig tells that a group of CARP is down',
    file: 'base/host/carp/ifconfig-text.ts',
    find: 'lines.every((line) => /^(?:\\s|$)/.test(line))',
    replace: 'true',
    by: {test: 'test/drivers/carp/judge.test.ts', title: 'is all there is of the answer'},
  },
  {
    name: 'an answer of etcd that lacks an entry tells that the slot is gone',
    file: 'arbitration/io/etcd.ts',
    find: "found.length !== (numberIn(body, 'count') ?? 0)",
    replace: 'false',
    by: {test: 'test/fuzz/messages.test.ts', title: 'does not look like a lost slot'},
  },
  {
    name: 'a frame of a link that was taken out ends the daemon',
    file: 'engine/turn/peer-heartbeats.ts',
    find: 'if (!isConfigured(engine, packet.link)) return;',
    replace: '',
    by: {test: 'test/fuzz/core.test.ts'},
  },
  {
    name: 'a look that fails after a stall ends the daemon',
    file: 'failover/run/runner.ts',
    find: "#apart('discarding old results of checks after a stall', () => this.#prober.doubt());",
    replace: '#prober.doubt();',
    by: {test: 'test/daemon/process/boundary.test.ts', title: 'the daemon stood still'},
  },
];

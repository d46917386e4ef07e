/** Containers of images, by Debian's podman with storage of their own. */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {naming} from '../naming.ts';
import {EmulatedHost} from './emulated-host.ts';
import {busybox} from './lxc-container.ts';
import {canRunImages, runOptions, makePodmanStore, type PodmanStore} from './podman-store.ts';

const slowly = {timeout: 60_000};

describe.skipIf(!canRunImages)('a container of an image', {timeout: 120_000}, () => {
  let store: PodmanStore;
  let host: EmulatedHost;
  let ask: PodmanStore['ask'];

  beforeAll(async () => {
    store = await makePodmanStore();
    ({host, ask} = store);
  }, 120_000);

  afterAll(async () => {
    await store.remove();
  }, 120_000);

  const section = (number: number, lines: string): string =>
    `[container#${number}]\ntype = podman\nimage = box:1\nrun_args = ${runOptions}\n${lines}`;
  const steps = (number: number, ...verbs: readonly string[]): readonly string[] =>
    verbs.map((verb) => `${verb} container#${number}`);

  it('is made, stopped, and started again as it was made', async () => {
    const conf = section(0, "command = sleep 1000\nenvironment = A='b c'\n");
    const story = steps(0, 'probe', 'start', 'probe', 'stop', 'probe', 'start', 'probe');
    const answers = await host.drive(conf, {deadlineMs: 20_000}, ...story);
    expect(answers.map(({kind, state}) => kind ?? state)).toEqual([
      'down',
      'done',
      'up',
      'done',
      'down',
      'done',
      'up',
    ]);
    expect(answers[0]).toMatchObject({code: 'absent', detail: naming('web.container.0')});
    expect(answers[5]?.lines.join('\n')).toContain('podman start web.container.0');
    const format = '{{.HostConfig.NetworkMode}} {{.Config.Env}}';
    const made = await ask('container', 'inspect', '--format', format, 'web.container.0');
    expect(made).toMatch(/^none .*A=b c/);
    const other = section(0, 'command = sleep 2000\n');
    const [changed] = await host.drive(other, {}, ...steps(0, 'probe'));
    expect(changed).toMatchObject({
      state: 'up',
      impaired: true,
      code: 'mismatch',
      detail: naming('podman rm'),
    });
  });

  it('is ready only where its image is', async () => {
    const conf = `${section(30, '')}[container#31]\ntype = podman\nimage = none:1\n`;
    const answers = await host.drive(conf, {}, ...steps(30, 'ready'), ...steps(31, 'ready'));
    expect(answers).toMatchObject([
      {word: 'ready'},
      {word: 'unknown', detail: naming('none:1', 'download')},
    ]);
  });

  it('shares the namespace of another one, and is removed where it says so', async () => {
    const first = section(1, 'command = sleep 1000\n');
    const conf = `${first}${section(2, 'command = sleep 1000\nnetns = container#1\nrm = yes\n')}`;
    const story = [...steps(1, 'start'), ...steps(2, 'start', 'probe', 'stop', 'probe')];
    expect(await host.driven(conf, ...story)).toEqual(['done', 'done', 'up', 'done', 'down']);
    expect(await ask('ps', '--all', '--format', '{{.Names}}')).not.toContain('web.container.2');
  });

  it('is ended by the guard through its cgroup', async () => {
    const conf = section(20, 'command = sleep 1000\n');
    const [, , seized] = await host.drive(conf, {}, ...steps(20, 'start', 'probe', 'seize'));
    expect(seized?.kind).toBe('done');
    expect(seized?.killTarget).toEqual({
      processes: [{group: naming('libpod-')}],
      isWhole: true,
      suspend: 'freeze',
    });
    await expect.poll(() => host.driven(conf, 'probe container#20'), slowly).toEqual(['down']);
  });

  it('is killed by its start or its stop if the guard has left it frozen', async () => {
    const conf = section(23, 'command = sleep 1000\n');
    const story = steps(23, 'start', 'probe', 'suspend', 'probe', 'start', 'probe', 'suspend');
    const answers = await host.drive(conf, {}, ...story, ...steps(23, 'stop', 'probe'));
    const words = answers.map(({kind, state}) => kind ?? state).join(' ');
    expect(words).toBe('done up done unknown done up done done down');
  });

  it('is ended by the guard for good although it has a restart policy', async () => {
    const conf = section(21, 'command = sleep 1000\n');
    const byHand = ['--restart', 'always', '--name', 'web.container.21', '--network', 'none'];
    await ask('create', ...byHand, ...runOptions.split(' '), 'box:1', 'sleep', '1000');
    const story = steps(21, 'start', 'probe', 'seize', 'probe');
    expect(await host.driven(conf, ...story)).toEqual(['done', 'up', 'done', 'down']);
    const format = '{{.State.Status}} {{.RestartCount}}';
    expect(await ask('container', 'inspect', '--format', format, 'web.container.21')).toBe(
      'exited 0\n',
    );
  });

  it('is ended by the guard before any probe has seen it, and may be absent', async () => {
    const conf = section(22, 'command = sleep 1000\n');
    const story = steps(22, 'seize', 'start', 'seize', 'probe');
    expect(await host.driven(conf, ...story)).toEqual(['done', 'done', 'done', 'down']);
  });

  it('is not taken for another one whose id begins with its name', async () => {
    const id = await ask('run', '--detach', ...runOptions.split(' '), 'box:1', 'sleep', '1000');
    const name = id.slice(0, 6);
    const conf = section(5, `name = ${name}\ncommand = sleep 1000\nrm = yes\n`);
    expect(await host.driven(conf, ...steps(5, 'probe', 'seize', 'stop'))).toEqual([
      'down',
      'done',
      'done',
    ]);
    expect(await ask('container', 'inspect', '--format', '{{.State.Status}}', id.trim())).toBe(
      'running\n',
    );
  });

  it('may be one that only runs to its end, whose code counts', async () => {
    const conf = (code: number): string =>
      section(3, `detach = no\ncommand = sh -c 'exit ${code}'\n[app#1]\nstart = /bin/true\n`);
    const [good, state] = await host.drive(conf(0), {}, ...steps(3, 'start', 'probe'));
    expect([good?.kind, state?.state]).toEqual(['done', 'n/a']);
    const [bad] = await host.drive(conf(7), {}, ...steps(3, 'start'));
    expect(bad).toMatchObject({kind: 'failed'});
    expect(bad?.detail).toContain('exit code 7');
  });

  it.each([
    ['read_only = yes', 'sh -c "! echo >/file"'],
    ['init = yes', "sh -c '[ $$ != 1 ]'"],
    ['privileged = yes', 'busybox mount -t tmpfs none /dev/shm'],
    ['sysctl = net.ipv4.ip_default_ttl=77', 'busybox grep -q 77 /proc/sys/net/ipv4/ip_default_ttl'],
  ])('gets what its section says: %s', async (line, command) => {
    const conf = `detach = no\ncommand = ${command}\n[app#1]\nstart = /bin/true\n`;
    const start = steps(6, 'start');
    expect(await host.driven(section(6, `${line}\n${conf}`), ...start)).toEqual(['done']);
    const [without] = await host.drive(section(6, conf), {}, ...start);
    expect(without).toMatchObject({kind: 'failed'});
  });

  it.each(['', 'network = podman\n'])(
    'is reached through a network of podman: %j',
    async (line) => {
      const connected = new EmulatedHost(store.folder, 'node2', {
        ...store.emulation,
        network: [
          'ip link set lo up',
          'ip link add front type bridge',
          'ip addr add 192.0.2.1/24 dev front',
          'ip link set front up',
        ],
      });
      const ports = `[ip#1]\ntype = cni\nnetns = container#7\nexpose = 80/tcp:8080\n${line}`;
      const talk = `${busybox} sh -c '${busybox} nc -w 20 192.0.2.1 8080 </dev/null | grep hello'`;
      const answering = 'command = busybox nc -ll -p 80 -e busybox echo hello\nrm = yes\n';
      const conf = `${section(7, answering)}${ports}blocking_post_start = ${talk}\n`;
      const story = [
        ...steps(7, 'start'),
        'start ip#1',
        'probe ip#1',
        ...steps(7, 'stop'),
        'probe ip#1',
      ];
      const answers = ['done', 'done', 'up', 'done', 'down'];
      expect(await connected.driven(conf, ...story)).toEqual(answers);
    },
  );

  it('says why it can not be made, and is unknown where the engine does not answer', async () => {
    const [start] = await host.drive(section(4, 'command = /nowhere\n'), {}, ...steps(4, 'start'));
    expect(start).toMatchObject({kind: 'failed'});
    expect(start?.detail).toMatch(/\/nowhere.*(?:not found|No such file)/);
    const broken = new EmulatedHost(store.folder, 'node2', {
      programs: {podman: ['echo', 'Cannot connect to Podman', '>&2;', 'exit', '125;']},
    });
    const [unknown] = await broken.drive(section(4, ''), {}, ...steps(4, 'probe'));
    expect(unknown).toMatchObject({state: 'unknown'});
  });

  it('is judged by the kernel while the engine of docker does not run', async () => {
    const podman = store.emulation.programs['podman']!.join(' ');
    const away = `${store.folder.path}/away`;
    const said = 'Cannot connect to the Docker daemon at unix:///run/docker.sock';
    // The engine ends after the first look at the running container.
    const text = `[ ! -e ${away} ] || { echo '${said}' >&2; exit 1; }
out=$(${podman} "$@") || exit; echo "$out"
case "$out" in *' running '*) : >${away};; esac`;
    const docker = ['/bin/sh', await store.folder.script('docker-ends', text)];
    const programs = {...store.emulation.programs, docker};
    const node = new EmulatedHost(store.folder, 'node2', {...store.emulation, programs});
    const conf = section(12, 'command = sleep 1000\n').replace('podman', 'docker');
    const story = steps(12, 'start', 'probe', 'probe', 'ready', 'stop', 'probe');
    expect(await node.drive(conf, {deadlineMs: 4_000}, ...story)).toMatchObject([
      {kind: 'done'},
      {state: 'up'},
      {state: 'up', impaired: true},
      {word: 'not-ready'},
      {kind: 'done'},
      {state: 'down'},
    ]);
  });

  it('is unknown if docker may still run it, although its daemon has crashed', async () => {
    const conf = 'type = oci\nimage = box:1\n';
    const fault = 'echo "Cannot connect to the Docker daemon" >&2; exit 1';
    const docker = ['/bin/sh', await store.folder.script('docker', fault)];
    const crashed = (folder: string): EmulatedHost =>
      new EmulatedHost(store.folder, 'node2', {
        programs: {...store.emulation.programs, docker},
        network: ['mount -t tmpfs none /run', `mkdir -p /run/docker/${folder}`],
      });
    const name = 'name = made-by-podman\n';
    await ask(
      'create',
      '--name',
      'made-by-podman',
      ...runOptions.split(' '),
      'box:1',
      'sleep',
      '9',
    );
    const both = `[container#8]\n${conf}[container#9]\n${conf}${name}`;
    const story = ['probe container#8', 'probe container#9'];
    const [unknown, made] = await crashed('runtime-runc/moby/4c01db0b339c').drive(
      both,
      {},
      ...story,
    );
    expect(unknown).toMatchObject({state: 'unknown'});
    expect(unknown?.detail).toEqual(naming('Cannot connect', 'Docker daemon'));
    expect(made).toMatchObject({state: 'down', detail: naming('made-by-podman', 'created', 0)});
    // Here docker was stopped, and runs no container.
    const [absent] = await crashed('runtime-runc/moby').drive(both, {}, ...story);
    expect(absent).toMatchObject({state: 'down'});
  });
});

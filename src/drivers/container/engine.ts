/**
 * Chooses podman or docker for a container whose section does not name one of them. Podman is used
 * if it is installed. There is one exception: if docker already has a container with this name,
 * docker is used. Otherwise podman would create a second container, and the application could run
 * twice.
 */

import {readdir} from 'node:fs/promises';
import type {ImageContainer} from './image/type.ts';
import {call, succeeded, type Act} from '../kit.ts';
import {recentChecks} from '../../base/host/recent-checks.ts';

export type Engine = 'docker' | 'podman';

export async function engineOf({host, resource, context}: Act<ImageContainer>): Promise<Engine> {
  const {engine, name, rid} = resource;
  if (engine !== 'oci') return engine;
  const has = async (program: Engine): Promise<boolean> =>
    host.programs?.[program] !== undefined || (await recentChecks.check(program)).ok;
  if (!(await has('podman'))) return 'docker';
  if (!(await has('docker'))) return 'podman';
  const ask = async (program: Engine): Promise<boolean | null> => {
    const argv = [program, 'container', 'inspect', '--format', '{{.Name}}', name];
    const asked = {host, resource: {rid}, context, argv, environment: {HOME: '/root'}};
    const result = await call({...asked, action: 'status'});
    const {kind, stdout, stderr} = result;
    if (succeeded(result)) return stdout.trim().replace(/^\//, '') === name;
    return kind === 'exited' && /no such (?:container|object)/i.test(stderr) ? false : null;
  };
  const isInDocker = await ask('docker');
  if (isInDocker !== null) return isInDocker ? 'docker' : 'podman';
  // The docker daemon did not respond, but our container could still be running in docker: with
  // docker's option `live-restore`, detached containers outlive the daemon. Choose docker if three
  // things are true: our container is detached, /run/docker shows traces of a running container,
  // and podman does not confirm that it has our container.
  const mayRun = resource.detach && (await hasContainers());
  return mayRun && (await ask('podman')) !== true ? 'docker' : 'podman';
}

/**
 * True if any docker container may still be running. Each one has a folder in
 * /run/docker/runtime-NAME/moby, which is removed after the container has exited.
 */
async function hasContainers(): Promise<boolean> {
  const namesIn = (path: string): Promise<string[]> => readdir(path).catch(() => []);
  const runtimes = (await namesIn('/run/docker')).filter((name) => name.startsWith('runtime-'));
  const found = await Promise.all(runtimes.map((name) => namesIn(`/run/docker/${name}/moby`)));
  return found.flat().length > 0;
}

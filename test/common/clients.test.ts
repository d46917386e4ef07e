import {expect, test} from 'vitest';
import {clientInCommand} from '../../src/base/common/clients.ts';

test.each([
  ['/usr/bin/docker run --rm web', 'docker run', true],
  ['docker compose -f /srv/web.yml up', 'docker up', true],
  ['env A=1 sudo -u web podman run web', 'podman run', true],
  ['/bin/sh -c cd /srv && exec nerdctl run web', 'nerdctl run', true],
  ['lxc-start -F -n web', 'lxc-start', true],
  ['docker run -it web', 'docker run', false],
  ['docker run -d web', 'docker run', false],
  ['docker exec web serve', 'docker exec', false],
  ['systemd-run --wait --pipe serve', 'systemd-run', false],
  ['timeout 1d ssh web serve', 'ssh', false],
  ['kubectl run web', 'kubectl run', false],
])('%s is a client', (line, name, relays) => {
  expect(clientInCommand(line.split(' '))).toEqual({name, relays});
});

test.each([
  'ssh -N -L 80:web:80 gate',
  'kubectl port-forward web 80',
  'systemd-run --scope serve',
  '/usr/bin/serve --engine docker run',
  'sudo rsync -e ssh a b:',
  '/bin/sh -c docker run migrate && exec serve',
  '/usr/bin/constructor run',
])('%s does the work itself', (line) => {
  expect(clientInCommand(line.split(' '))).toBeNull();
});

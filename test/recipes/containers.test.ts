/** Debian's podman, and an image with Debian's Redis. */

import {recipeTest} from './kit/recipe-test.ts';

const image = 'docker.io/library/redis:7';

/** What a kernel with both generations of control groups needs, and the image. */
const fetchImage = `
cat >/etc/containers/containers.conf <<END
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
END
cat >/etc/containers/storage.conf <<END
[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/containers/storage"
END
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >/etc/containers/policy.json
mkdir /run/image /run/image/data /run/image/tmp
for file in /usr/bin/redis-server $(ldd /usr/bin/redis-server | grep -o '/[^ ]*'); do
  mkdir -p /run/image\${file%/*}
  cp -L $file /run/image$file
done
tar -C /run/image -c . | podman import - ${image}
`;

const ask = 'redis-cli -e -h 10.50.0.100 -a secret --no-auth-warning'.split(' ');

recipeTest('containers', {
  service: 'cache',
  watched: 'redis-server',
  disks: {'/dev/disk/by-id/wwn-0x5000c500a1b2c3d4': 512},
  packages: ['redis-server'],
  machines: {bmcs: true},
  around: async (_cluster, machines) => {
    for (const machine of machines) await machine.type(fetchImage);
  },
  write: (number) => [...ask, 'rpush', 'numbers', String(number)],
  read: [...ask, 'lrange', 'numbers', '0', '-1'],
});

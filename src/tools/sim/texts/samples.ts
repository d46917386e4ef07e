/**
 * A section of each type, and what the simulated world takes such a resource to be. This is the
 * world's own truth. It must not ask the types for their claims, so that a forgotten one is caught.
 */

import type {ResourceConfig, ResourceOf} from '../../../drivers/types.ts';

export interface Sample<Config = ResourceConfig> {
  /** The name of its section before `#`. */
  readonly section: string;
  /** Its keys, separated by `;`. `%` stands for a number, and another number is another thing. */
  readonly keys: string;
  /** What must not be up on two machines. Absent if that would do no harm. */
  holds?(resource: Config): string | undefined;
  /** What else a probe or a stop must get right to find it. */
  place?(resource: Config): string;
  /** Set if two services may mean different things by one section. The operator gives it to one. */
  readonly isAmbiguous?: true;
}

const isAmbiguous = true;

/** Null for a type that no section of its own defines. Those hold nothing. */
const table: {readonly [Type in ResourceConfig['type']]: Sample<ResourceOf<Type>> | null} = {
  'script': null,
  'fs.origin': null,
  'fs.subvolume': null,
  'fs.handover': null,
  'ip': {
    section: 'ip',
    keys: 'ipname=10.0.0.%;ipdev=eth1',
    holds: ({name}) => `address ${name}`,
    place: ({device}) => device,
  },
  'ip.carp': {
    section: 'ip',
    keys: 'type=carp;ipname=10.0.0.%;ipdev=eth1;vhid=%;password_file=/etc/carp',
    holds: ({address}) => `address ${address.text}`,
    place: ({device, vhid}) => `${device} ${vhid}`,
  },
  'ip.netns': {
    section: 'ip',
    keys: 'type=netns;netns=container#1;ipname=10.0.0.%;ipdev=eth1;netmask=24',
    holds: ({plug}) => (plug === null || !('name' in plug) ? undefined : `address ${plug.name}`),
  },
  'sync.hp3par': {
    section: 'sync',
    keys: 'type=hp3par;array=array2;array@node1=array1;rcg=group%;mode=sync',
  },
  'sync.symclone': {
    section: 'sync',
    keys: 'type=symclone;symid=000111222333;symdg=group%;symdevs=000111222333:0A%%%',
  },
  'sync.symsrdfs': {section: 'sync', keys: 'type=symsrdfs;symid=000111222333;symdg=g%;rdfg=%'},
  'disk.scsireserv': {section: 'disk', keys: 'type=scsireserv;devs=/dev/lun%'},
  'disk.loop': {
    section: 'disk',
    keys: 'type=loop;file=/srv/image%',
    holds: ({file}) => `image ${file}`,
  },
  'disk.vg': {section: 'disk', keys: 'type=vg;name=vg%', holds: ({name}) => `group ${name}`},
  'disk.lv': {
    section: 'disk',
    keys: 'type=lv;vg=pool%;name=data',
    holds: ({group, name}) => `volume ${group}/${name}`,
  },
  'disk.md': {
    section: 'disk',
    keys: 'type=md;uuid=00000000:00000000:00000000:00000%%%',
    holds: ({uuid}) => (uuid === null ? undefined : `array ${uuid}`),
  },
  'disk.crypt': {
    section: 'disk',
    keys: 'type=crypt;dev=/dev/disk%;name=clear%;key_file=/etc/key',
    holds: ({device}) => `device ${device}`,
    place: ({name}) => name,
  },
  'disk.raw': {
    section: 'disk',
    keys: 'type=raw;devs=/dev/disk%',
    holds: ({devices}) => `device ${devices.join(' ')}`,
  },
  'disk.zpool': {section: 'disk', keys: 'type=zpool;name=tank%', holds: ({name}) => `pool ${name}`},
  'disk.hast': {
    section: 'disk',
    keys: 'type=hast;name=mirror%',
    holds: ({names}) => `HAST ${names.join(' ')}`,
  },
  'disk.drbd': {section: 'disk', keys: 'type=drbd;res=r%', holds: ({name}) => `DRBD ${name}`},
  'fs.flag': {section: 'fs', keys: 'type=flag'},
  'fs.directory': {section: 'fs', keys: 'type=directory;path=/srv/folder%'},
  'fs.volume': {section: 'volume', keys: 'name=volume%;shared=no'},
  'fs': {
    section: 'fs',
    keys: 'type=ext4;dev=/dev/disk%;mnt=/srv/mount%',
    holds: ({device, fsType}) => (/^(?:ext|xfs|ufs)/.test(fsType) ? `device ${device}` : undefined),
    place: ({mountPoint}) => mountPoint,
  },
  'share.nfs': {
    section: 'share',
    keys: 'path=/srv/export%;opts=10.0.0.0/24(rw)',
    place: ({path}) => path,
  },
  'share.iscsi': {
    section: 'share',
    keys: 'type=iscsi;dev=/dev/lun%;iqn=iqn.2026-01.net.example:t%;clients=10.0.1.1',
    holds: ({iqn, lun}) => `target ${iqn} ${lun}`,
  },
  'container.lxc': {
    section: 'container',
    keys: 'type=lxc;name=box%',
    holds: ({name}) => `LXC ${name}`,
  },
  'container.image': {
    section: 'container',
    keys: 'type=docker;image=server;name=box%',
    holds: ({engine, name}) => `${engine} ${name}`,
  },
  'app.simple': {
    section: 'app',
    keys: 'type=simple;start=/opt/server%',
    holds: ({start}) => `program ${start.join(' ')}`,
    isAmbiguous,
  },
  'app': {
    section: 'app',
    keys: 'start=/opt/app% start;stop=/opt/app% stop;check=/opt/app% status',
    holds: ({start}) => (start === null ? undefined : `program ${start.join(' ')}`),
    isAmbiguous,
  },
  'app.ocf': {
    section: 'ocf',
    keys: 'type=heartbeat:Dummy;params=state=/run/state%',
    holds: ({agent, parameters}) => `agent ${agent} ${[...parameters.values()].join(' ')}`,
    isAmbiguous,
  },
  'app.systemd': {section: 'systemd', keys: 'unit=unit%.service', holds: ({unit}) => unit},
  'app.rc': {section: 'rc', keys: 'service=daemon%', holds: ({service}) => `rc ${service}`},
  'app.postgresql': {
    section: 'app',
    keys:
      'type=postgresql;data=/srv/pg%;port=5%%%;programs=/opt/pg;password_file=/etc/pg;' +
      'address@node1=10.0.3.1;address@node2=10.0.3.2;start_timeout=10s',
    holds: ({data}) => `database ${data}`,
  },
  'task': {section: 'task', keys: 'command=/opt/job%;schedule=@10'},
  'task.container': {section: 'task', keys: 'type=docker;image=job%'},
  'task.rsync': {
    section: 'sync',
    keys: 'src=/srv/tree%/;dst=/srv/tree%;target=nodes;auto_takeover=yes',
  },
  'task.zfs': {section: 'sync', keys: 'type=zfs;src=local/d%;dst=local/d%;target=nodes'},
  'task.btrfs': {section: 'sync', keys: 'type=btrfs;src=local:d%;target=nodes'},
  'task.snapshot': {section: 'sync', keys: 'type=zfssnap;dataset=local/d%;keep=3'},
};

export const samples = new Map(
  Object.entries(table).flatMap(([type, one]) => (one === null ? [] : [[type, one as Sample]])),
);

/** Puts the number in. `%%%` has three digits. */
export function numbered(text: string, number: number): string {
  return text.replaceAll('%%%', String(number).padStart(3, '0')).replaceAll('%', String(number));
}

/** The thing that the resource names. Undefined if it has none, or only inside of a container. */
export function heldBy(resource: ResourceConfig): string | undefined {
  return resource.encap ? undefined : samples.get(resource.type)?.holds?.(resource);
}

/**
 * Checks the permissions of the files that control the daemon. Whoever can change such a file can
 * run commands as the daemon's user, usually root, so no other user may have write access. The
 * table `decidingKinds` lists the kinds of files, and the finding code for each.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {remedyOf, writerMessage} from '../../base/common/foreign-writer.ts';
import {alertScripts, alertSecrets} from '../options/alert.ts';
import {arraySection, needsOf, storedOf} from '../../drivers/types.ts';
import {bucketFiles} from '../cluster/bucket.ts';
import {credentialPaths} from '../cluster/arbitrator.ts';
import {judgedPath} from './stored.ts';
import type {ConfigCode} from '../findings/codes.ts';
import type {ConfigFiles} from '../config-files.ts';
import {fencesOn} from './fence-host.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import {triggerPrograms} from '../declare/base.ts';
import {serviceOfFile, clusterFile} from '../service/service-names.ts';
import type {ClusterConfig, ServiceConfig} from '../types.ts';

interface Kind {
  /** The text that docs/configuration.md shows for this kind of file. */
  readonly files: string;
  readonly code: ConfigCode;
}

/**
 * The kinds of files, in the order in which they are checked. If another user can write to a
 * folder, only the folder is reported, and not each file in it.
 */
export const decidingKinds = {
  directory: {files: 'the configuration directory', code: 'HA_CONF_DIRECTORY_WRITABLE'},
  cluster: {files: '`cluster.conf`', code: 'HA_CONF_FILE_WRITABLE'},
  openha: {
    files: '`nodes`, `monitor`, `services`, `logfacility`',
    code: 'HA_CONF_FILE_WRITABLE',
  },
  service: {files: '`NAME.conf`, `NAME.env`', code: 'HA_CONF_FILE_WRITABLE'},
  key: {files: '`secret.key`', code: 'HA_CONF_FILE_WRITABLE'},
  script: {
    files: 'scripts, triggers, `NAME.d/` and its launchers',
    code: 'HA_CONF_SCRIPT_WRITABLE',
  },
  secret: {
    files:
      'keys, passwords and certificates of fence devices, buckets, arrays, alerts and resources',
    code: 'HA_CONF_FILE_WRITABLE',
  },
  stored: {
    files: 'files in `secrets/` and `configs/` that hold environment variables',
    code: 'HA_CONF_FILE_WRITABLE',
  },
  foreign: {
    files: 'the files for LXC containers (`cf`), HAST (`conf`) and PostgreSQL (such as `hba_file`)',
    code: 'HA_CONF_FILE_WRITABLE',
  },
  // If another user can change the witness's credentials, that is only a warning, not an error. On
  // a host that also runs etcd, these files often belong to the etcd user, who could stop the
  // witness anyway.
  witness: {files: 'credentials of `[arbitrator#1]`', code: 'HA_CONF_ARBITER_WRITABLE'},
} as const satisfies Readonly<Record<string, Kind>>;

type KindName = keyof typeof decidingKinds;

/**
 * The daemon and the array proxy use some files that cluster.conf does not name. These files need
 * safe permissions too. The code that reads them checks this; this module does not.
 */
export const otherFiles = {
  state: {
    files: 'the state directory and the directory of the socket, with their contents',
    code: 'HA_DIRECTORY',
  },
  proxy: {
    files:
      '`array-proxy.ini`, its certificate and its key. ' +
      'The certificate and the key may belong to the account set in `user`',
    code: null,
  },
  tokens: {files: '`web-tokens`', code: null},
} as const;

export interface DecidingFile {
  readonly path: string;
  readonly kind: KindName;
  /** The section or line that a finding about the file refers to. */
  readonly place: Place;
  /** What to do if another user owns a folder above the file, which may be that user's home. */
  readonly instead?: string | null;
}

/**
 * Lists the files that control the daemon on the node `own`: the configuration directory, its
 * files, and the files that the configuration names for this node. If this host is not a node of
 * the cluster, `own` is undefined, and only the directory and its files are listed.
 */
export function decidingFiles(
  config: ClusterConfig,
  own: NodeName | undefined,
  files: ConfigFiles,
): readonly DecidingFile[] {
  const {directory, texts} = files;
  const ownNames = [...texts.keys()].filter((name) => !name.includes('/'));
  return [
    {path: directory, kind: 'directory', place: {file: directory, line: 0}},
    ...[...ownNames, 'secret.key'].map((name) => ({
      path: `${directory}/${name}`,
      kind: kindOfName(name),
      place: {file: name, line: 0},
    })),
    ...(own === undefined ? [] : namedFiles(config, own, files)),
  ];
}

function kindOfName(name: string): KindName {
  if (name === clusterFile) return 'cluster';
  if (name === 'secret.key') return 'key';
  return serviceOfFile(name) === null ? 'openha' : 'service';
}

/** Returns the programs of a service that belong to none of its resources, such as triggers. */
export function serviceTriggers(service: ServiceConfig): readonly string[] {
  const {triggers = [], filesCopy, trackChecks = [], on} = service;
  const commands = [...trackChecks.map(({check}) => check), on?.fault, on?.shutdown];
  const others = commands.flatMap((one) => (one?.[0]?.startsWith('/') === true ? [one[0]] : []));
  const own = triggerPrograms([...triggers, ...(filesCopy?.triggers ?? [])]).scripts;
  return [...own, ...others, ...(filesCopy?.postsync?.slice(0, 1) ?? [])];
}

/** Lists the files that the configuration refers to, such as scripts and password files. */
function namedFiles(
  config: ClusterConfig,
  own: NodeName,
  files: ConfigFiles,
): readonly DecidingFile[] {
  const as = (kind: KindName, place: Place, paths: readonly string[]): readonly DecidingFile[] =>
    paths.map((path) => ({path, kind, place}));
  const ofServices: DecidingFile[] = [];
  for (const service of config.services) {
    if (!service.nodes.includes(own)) continue;
    for (const resource of service.resources) {
      const {scripts, secrets, foreignConfigs} = needsOf(resource, files);
      ofServices.push(...as('script', resource.place, scripts));
      ofServices.push(...as('secret', resource.place, secrets));
      ofServices.push(...as('stored', resource.place, storedOf(resource).map(judgedPath)));
      ofServices.push(...as('foreign', resource.place, foreignConfigs));
    }
    ofServices.push(...as('script', service.place, serviceTriggers(service)));
  }
  return [
    ...ofServices,
    ...fencesOn(config, own).flatMap(({method, place}) =>
      method.kind === 'agent' && method.passwordFile !== null
        ? as('secret', place, [method.passwordFile])
        : [],
    ),
    ...config.disks.flatMap((disk) => [
      ...as('script', disk.place, bucketFiles(disk).scripts),
      ...as('secret', disk.place, bucketFiles(disk).secrets),
    ]),
    ...webFiles(config, own).flatMap(({place, paths}) => as('secret', place, paths)),
    ...config.arrays.flatMap((array) =>
      as('secret', array.place, arraySection.files(array)).map((file) => ({
        ...file,
        instead: arraySection.copyAdvice(array, file.path, files.directory),
      })),
    ),
    ...(config.alerts ?? []).flatMap((alert) => [
      ...as('script', alert.place, alertScripts(alert)),
      ...as('secret', alert.place, alertSecrets(alert)),
    ]),
    ...credentialPaths(config.witness, own).flatMap(({path}) =>
      config.witness === null ? [] : as('witness', config.witness.place, [path]),
    ),
  ];
}

function webFiles(
  {web}: ClusterConfig,
  own: NodeName,
): readonly {readonly place: Place; readonly paths: readonly string[]}[] {
  const {tls = null, place} = web?.get(own) ?? {};
  if (tls === null || tls === 'own' || place === undefined) return [];
  return [{place, paths: [tls.certificate, tls.key]}];
}

/** Returns one finding for each file, folder or link that another user can change. */
export function checkWriters(
  deciding: readonly DecidingFile[],
  writers: ConfigFiles['facts']['writers'],
  report: Report,
): void {
  const told = new Set<string>();
  for (const {path, kind, place, instead = null} of deciding) {
    const writer = writers?.get(path);
    if (writer === undefined) continue;
    if (instead !== null && writer.at !== path && writer.command.startsWith('chown')) {
      report(decidingKinds[kind].code, place, writerMessage(path, writer), instead);
      continue;
    }
    if (told.has(writer.at)) continue;
    told.add(writer.at);
    const move =
      writer.at === path ? '' : `, or move ${path} to a directory that only root can write to`;
    const hint = `Run "${remedyOf(writer)}"${move}.`;
    report(decidingKinds[kind].code, place, writerMessage(path, writer), hint);
  }
}

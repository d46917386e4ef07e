/** Lists what a cluster that runs release 0.6 will do differently, for `ha check --upgrade`. */

import {someOf} from '../../base/common/plural.ts';
import {modeForText} from '../../base/common/secret-names.ts';
import type {ConfigFiles} from '../../config/config-files.ts';
import {findKey} from '../../config/edit/ini.ts';
import {policyOf} from '../../config/service/repair-policy.ts';
import {clusterFile} from '../../config/service/service-names.ts';
import {hasCheck} from '../../config/times/protection.ts';
import {hasShortLease} from '../../config/times/short-lease.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';

type Texts = ConfigFiles['texts'];

/** A change for resources: which ones it concerns, and what it says about them. */
type Change = readonly [
  concerns: (resource: ResourceConfig, service: ServiceConfig, texts: Texts) => boolean,
  text: string,
];

const lacks = (text: string | undefined, section: string, key: string): boolean =>
  findKey(text ?? '', {section, key, scope: null}) === null;

const isScript = (one: ResourceConfig): boolean => traitsOf(one).isScript === true;

const changes: readonly Change[] = [
  [
    (one) => one.type === 'fs.handover' && traitsOf(one).needsOrder?.(one) === true,
    'A failover onto the rsync replica needs an operator. To keep it automatic, set ' +
      'auto_takeover = yes.',
  ],
  [
    (one, {place}, texts) =>
      one.type === 'task.rsync' &&
      ['schedule', 'sync_schedule'].every((key) => lacks(texts.get(place.file), one.rid, key)),
    'rsync runs every minute if the service can start on its replica. To keep the nightly ' +
      'transfer, set schedule = 04:00-06:00@121.',
  ],
  [
    (one) => one.type === 'app.postgresql' && one.part === 'instance',
    'PostgreSQL is checked every 2 s unless "monitor" is set. Restored data starts only with ' +
      '--force, and a switchover asks before it empties unlogged tables.',
  ],
  [
    (one) => traitsOf(one).hasStandbys === true && one.part === 'instance',
    'A Redis or MariaDB standby that is disconnected or behind is promoted only with --force.',
  ],
  [
    (one, service) =>
      hasCheck(one) && policyOf(service, one).timeouts > policyOf(service, one).failures,
    'Three check timeouts in a row restart the program. If its check is slow, raise check_timeout.',
  ],
  [
    (one) => isScript(one) && !hasCheck(one) && one.leftovers !== 'keep',
    'The program is restarted when all processes that its start has left have ended. If it may ' +
      'work on without them, set leftovers = keep.',
  ],
  [
    (one) => isScript(one) && one.leftovers !== 'keep',
    'If the stop command fails twice, the processes are ended. To prevent that, set ' +
      'leftovers = keep.',
  ],
  [
    (one) => traitsOf(one).startsAtBoot === true && !one.standby,
    'The unit is stopped if systemd starts it on a node that does not run the service.',
  ],
  [
    (one) => one.type === 'task' && one.schedule !== null,
    'A scheduled run that fails makes the status IMPAIRED.',
  ],
];

const whenAll = 'Once all nodes are upgraded,';

function ofCluster(config: ClusterConfig, texts: Texts): readonly string[] {
  const isUnset = (key: string): boolean => lacks(texts.get(clusterFile), 'cluster', key);
  const lowered = config.services.filter(({usualClass}) => usualClass !== undefined);
  const withSecret = [...texts].filter(([, text]) => modeForText(text, 0o644) !== 0o644);
  return [
    ...lowered.map(
      ({name, serviceClass, usualClass}) =>
        `${name}: ${whenAll} the service gets class ${serviceClass}, so that it can fail over. ` +
        `To keep its class, set class = ${usualClass}, and run this command again.`,
    ),
    config.quorum?.isDefault === true &&
      `${whenAll} quorum serves as the lease, so a node without quorum stops its services. To ` +
        'prevent that, set no_quorum = ignore in [cluster].',
    isUnset('lease') &&
      hasShortLease(config) &&
      'The nodes use the short lease, so a machine that is paused for about the dead time loses ' +
        'its services. To tolerate longer pauses, set lease = long in [cluster].',
    isUnset('log_format') &&
      'The log is written as text. To keep JSON, set log_format = json in [cluster].',
    withSecret.length > 0 &&
      `${someOf(withSecret.map(([file]) => file))}: A file with a password gets mode 0600 if ` +
        'everybody can read it. Give other users who need it a copy of their own.',
    config.web !== undefined &&
      'Unless [web] sets "look" and "tls", other machines need a token and https:// for ' +
        'everything but health checks and metrics.',
  ].filter((note) => note !== false);
}

export function upgradeNotes(config: ClusterConfig, texts: Texts): readonly string[] {
  const ofResources = changes.flatMap(([concerns, text]) => {
    const names = config.services.flatMap((service) =>
      service.resources
        .filter((one) => !one.disabled && concerns(one, service, texts))
        .map((one) => `${service.name} ${one.type === 'fs.handover' ? one.copy.rid : one.rid}`),
    );
    return names.length === 0 ? [] : [`${someOf(names)}: ${text}`];
  });
  return [...ofCluster(config, texts), ...ofResources];
}

/** Texts and hosts that produce each finding about a script that would not run. */

import type {HostFacts} from '../../src/config/host-facts.ts';
import {launchKey, asDaemon} from '../../src/base/common/run-as.ts';
import {webService, withDisk} from './support.ts';

const withService = (text: string): Readonly<Record<string, string>> => ({
  'cluster.conf': withDisk,
  'web.conf': text,
});
const script = (problem: string): Partial<HostFacts> => ({
  scripts: new Map([['/opt/web/ctl', problem]]),
});

const stored = (isMissing: boolean, text: string) => ({
  texts: withService(`${webService}secrets_environment = PASSWORD=web/db\n`),
  facts: {stored: new Map([['program /etc/ha/secrets/web/db', {isMissing, text}]])},
  at: 'web.conf:3',
});

export const scriptRows = [
  {code: 'HA_CONF_VALUE_MISSING', ...stored(true, '')},
  {
    code: 'HA_CONF_VALUE_UNFIT',
    ...stored(false, '/etc/ha/secrets/web/db: it is not a regular file'),
  },
  {
    code: 'HA_CONF_SCRIPT_MISSING',
    texts: withService(webService),
    facts: script('missing'),
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_SCRIPT_NOT_EXECUTABLE',
    texts: withService(webService),
    facts: script('not executable'),
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_SCRIPT_UNFIT',
    texts: withService(webService),
    facts: script('/opt/web/ctl: the file is empty'),
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_LAUNCHER_NAME',
    texts: {
      ...withService('[DEFAULT]\nnodes = node1 node2\n[app#1]\n'),
      'web.d/': '',
      'web.d/C1web': '',
      'web.d/S1web~': '',
    },
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_RUN_AS',
    texts: withService(`${webService}user = webb\n`),
    facts: {
      launches: new Map([
        [launchKey({...asDaemon, user: 'webb'}, '/opt/web/ctl'), 'id: webb: no such user'],
      ]),
    },
    at: 'web.conf:3',
  },
] as const;

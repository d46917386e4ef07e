/** Texts that produce each finding about the HTTP port. */

import {withDisk, type Texts} from './support.ts';

const web = (lines: string): Texts => ({'cluster.conf': `${withDisk}[web]\n${lines}\n`});

export const webRows = [
  {code: 'HA_CONF_BAD_VALUE', texts: web('listen = example.net:80'), at: 'cluster.conf:14'},
  {code: 'HA_CONF_BAD_VALUE', texts: web('listen = 127.0.0.1:99999'), at: 'cluster.conf:14'},
  {code: 'HA_CONF_MISSING_KEY', texts: web('certificate = /etc/ha/web.pem'), at: 'cluster.conf:14'},
  {code: 'HA_CONF_WEB_NAME', texts: web('names = https://ha.example.net/'), at: 'cluster.conf:14'},
  {code: 'HA_CONF_WEB_NAME', texts: web('names = *.example.net'), at: 'cluster.conf:14'},
  {code: 'HA_CONF_WEB_NAME', texts: web('names = ha.example.net:443'), at: 'cluster.conf:14'},
  {code: 'HA_CONF_WEB_PLAIN', texts: web('listen = *:7780\ntls = no'), at: 'cluster.conf:15'},
] as const;

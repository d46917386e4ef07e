/** Texts and hosts that produce each finding about somebody else who can change a file. */

import type {HostFacts} from '../../src/config/host-facts.ts';
import {openToAll} from '../../src/base/common/foreign-writer.ts';
import {webService, withDisk} from './support.ts';

const texts = {'cluster.conf': withDisk, 'web.conf': webService};
const writers = (path: string): Partial<HostFacts> => ({
  writers: new Map([[path, openToAll(path)]]),
});

export const writerRows = [
  {code: 'HA_CONF_DIRECTORY_WRITABLE', texts, facts: writers('/etc/ha'), at: '/etc/ha:0'},
  {code: 'HA_CONF_FILE_WRITABLE', texts, facts: writers('/etc/ha/web.conf'), at: 'web.conf:0'},
  {code: 'HA_CONF_SCRIPT_WRITABLE', texts, facts: writers('/opt/web/ctl'), at: 'web.conf:3'},
] as const;

/** What `ha proxy check` says about the key `user`. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {makeCertificate} from '../emulators/threepar/proxy.ts';
import {naming} from '../naming.ts';
import {Place} from './cli.ts';

test.skipIf(process.getuid?.() !== 0)(
  'root is told why it could not start the proxy',
  async () => {
    const place = new Place();
    const {directory} = place;
    mkdirSync(`${directory}/conf`);
    const pair = makeCertificate(directory);
    const check = async (line: string): Promise<readonly unknown[]> => {
      const logs = `access_log = ${directory}/a\nerror_log = ${directory}/e\n`;
      const text = `[proxy]\ncertificate = ${pair}.crt\nkey = ${pair}.key\n${logs}${line}\n`;
      writeFileSync(`${directory}/conf/array-proxy.ini`, text);
      const {exit, stderr} = await place.ha(['proxy', 'check']);
      return [exit, stderr];
    };
    expect(await check('user = nobody')).toEqual([0, '']);
    expect(await check('user = no-such-user')).toEqual([78, naming('no-such-user')]);
    expect(await check('user = root')).toEqual([78, naming('root', 0)]);
    // The unit of systemd needs no such key, and release 0.2 has accepted the file.
    expect(await check('')).toEqual([0, naming('warning', '"user"')]);
  },
  60_000,
);

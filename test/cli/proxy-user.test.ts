/** `ha proxy check` refuses what the proxy would refuse: its user, and the rights of that user. */

import {execFileSync} from 'node:child_process';
import {chmodSync, mkdirSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {makeCertificate} from '../emulators/threepar/proxy.ts';
import {naming} from '../naming.ts';
import {Place} from './cli.ts';

test.skipIf(process.getuid?.() !== 0)(
  'root is told why it could not start the proxy',
  async () => {
    const place = new Place();
    const {directory} = place;
    chmodSync(directory, 0o755);
    mkdirSync(`${directory}/conf`);
    const pair = makeCertificate(directory);
    const check = async (line: string): Promise<readonly unknown[]> => {
      const logs = `access_log = ${directory}/log/a\nerror_log = ${directory}/log/e\n`;
      const text = `[proxy]\ncertificate = ${pair}.crt\nkey = ${pair}.key\n${logs}${line}\n`;
      writeFileSync(`${directory}/conf/array-proxy.ini`, text);
      const {exit, stderr} = await place.ha(['proxy', 'check']);
      return [exit, stderr];
    };
    expect(await check('')).toEqual([78, naming('user = NAME')]);
    expect(await check('user = no-such')).toEqual([78, naming('useradd --system no-such')]);
    expect(await check('user = root')).toEqual([78, naming('root', 0)]);

    const user = 'user = nobody';
    expect(await check(user)).toEqual([78, naming('install -d -o nobody /tmp/ha/log')]);
    mkdirSync(`${directory}/log`, {mode: 0o755});
    expect(await check(user)).toEqual([78, naming(/chown nobody \/tmp\/ha\/log\n/)]);
    execFileSync('chown', ['nobody', `${directory}/log`]);
    expect(await check(user)).toEqual([0, '']);

    // The proxy starts with this file, and then each of its commands fails.
    writeFileSync(`${directory}/pwf`, '', {mode: 0o600});
    const array = `${user}\n[array#a]\ntype = hp3par\nmethod = cli\npwf = ${directory}/pwf`;
    expect(await check(array)).toEqual([0, naming('warning', 'chown nobody /tmp/ha/pwf')]);

    writeFileSync(`${directory}/log/e`, '', {mode: 0o640});
    expect(await check(user)).toEqual([78, naming('chown nobody /tmp/ha/log/e')]);
  },
  60_000,
);

/** conf/rc.d/ha under sh, with the emulated rc.subr and daemon(8), and a script as the daemon. */

import {execFile} from 'node:child_process';
import {existsSync, readFileSync, symlinkSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';
import {expect, onTestFinished, test} from 'vitest';
import {makeFolder, until} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

test('a daemon that fails is started again, but not if it fails in service ha stop', async () => {
  const folder = await makeFolder();
  const {path} = folder;
  symlinkSync(pathOf('../emulators/freebsd/programs/daemon'), `${path}/daemon`);
  const shipped = readFileSync(pathOf('../../conf/rc.d/ha'), 'utf8');
  const subr = pathOf('../emulators/freebsd/rc.subr');
  const script = await folder.file('rc', shipped.replace('. /etc/rc.subr', `. ${subr}`));
  // Its first life ends by a defect. In the second a service does not stop. A third would be wrong.
  const program = await folder.script(
    'ha',
    `cd ${path}; mkdir -p run; echo life >>lives
case $(grep -c . lives) in 1) exit 70 ;; 3) exit 0 ;; esac
trap 'rm run/daemon.pid; exit 1' TERM
mkfifo never; echo $$ >run/daemon.pid; read -r _ <>never`,
  );
  const settings = {ha_program: program, ha_run: `${path}/run`, SYSLOG: `${path}/log`};
  const env = {...settings, PATH: `${path}:/usr/bin:/bin`};
  const service = (verb: string): Promise<unknown> =>
    promisify(execFile)('sh', [script, `one${verb}`], {env});
  onTestFinished(async () => {
    await service('stop');
    await folder.remove();
  });
  await service('start');
  await until('the loop is known', async () => (await folder.read('run.pid')) !== '');
  await expect(service('stop')).rejects.toMatchObject({code: 1, stdout: naming('ha status')});
  await until('the loop has ended', () => !existsSync(`${path}/run.pid`));
  expect(await folder.read('lives')).toBe('life\nlife\n');
}, 90_000);

/** The real file system, in a directory of its own that goes away with the test. */

import {execFileSync} from 'node:child_process';
import {randomBytes} from 'node:crypto';
import {chmod, mkdir, mkdtemp, rm, symlink, truncate, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, it, test} from 'vitest';
import {checkSecret} from '../../../src/config/check/host.ts';
import {secretFact} from '../../../src/config/io/host.ts';
import {checkProgram} from '../../../src/base/host/check-program.ts';
import {loadConfig, readConfigDirectory} from '../../../src/config/io/read-directory.ts';
import {render, twoLinks, webService, withDisk} from '../support.ts';
import {naming} from '../../naming.ts';
import {collectFindings} from '../../../src/config/findings/collect.ts';

let base: string;
let conf: string;

const keyText = (): string => `1 ${randomBytes(32).toString('hex')}\n`;

beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), 'ha-config-'));
  conf = join(base, 'conf');
  await mkdir(conf);
  await writeFile(join(conf, 'secret.key'), keyText(), {mode: 0o600});
});

afterEach(async () => {
  await rm(base, {recursive: true, force: true});
});

async function put(texts: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, text] of Object.entries(texts)) await writeFile(join(conf, name), text);
}

async function executable(path: string, mode = 0o755): Promise<void> {
  await writeFile(path, '#!/bin/sh\nexit 0\n');
  await chmod(path, mode);
}

/** Findings with the directory of this run taken out. */
async function findings(): Promise<string> {
  const outcome = await loadConfig({directory: conf, nodeName: 'node1'});
  return render(
    outcome.findings.map((finding) => ({
      ...finding,
      message: finding.message.replaceAll(base, 'BASE'),
      hint: finding.hint.replaceAll(base, 'BASE'),
      file: finding.file.replaceAll(base, 'BASE'),
    })),
  );
}

describe('the configuration directory', () => {
  it('is read with its service files, launchers and key, and nothing else', async () => {
    await put({
      'cluster.conf': twoLinks,
      'web.conf': webService,
      'old.env': '[DEFAULT]\nnodes = node1 node2\n',
      'web.conf~': 'garbage',
      '.hidden.conf': 'garbage',
      'README': 'garbage',
    });
    await mkdir(join(conf, 'old.d'));
    await mkdir(join(conf, 'conf.d'));
    for (const name of ['S10a', 'K90a', 'C10a', 'a', '.S10b']) {
      await executable(join(conf, 'old.d', name));
    }
    const {files} = await readConfigDirectory({directory: conf, nodeName: 'node1'});
    expect([...files.texts.keys()]).toEqual([
      'cluster.conf',
      'old.env',
      'web.conf',
      'old.d/',
      'old.d/C10a',
      'old.d/K90a',
      'old.d/S10a',
    ]);
    const sound = {isLink: false, isSample: false, isMalformed: false};
    expect(files.facts.secret).toEqual({mode: 0o600, bytes: 67, ...sound});
  });

  it('that is missing, or a file, is a finding', async () => {
    conf = join(base, 'nowhere');
    expect(await findings()).toMatchSnapshot();
    conf = join(base, 'file');
    await writeFile(conf, 'x');
    expect(await findings()).toMatchSnapshot();
  });

  it('with files that are no files, or too large, is refused and read to the end', async () => {
    await put({'cluster.conf': twoLinks});
    await mkdir(join(conf, 'a.conf'));
    execFileSync('mkfifo', [join(conf, 'b.conf')]);
    await writeFile(join(conf, 'c.conf'), '');
    await truncate(join(conf, 'c.conf'), 1e9);
    await symlink('/nowhere', join(conf, 'd.conf'));
    expect(await findings()).toMatchSnapshot();
  });

  it.each<readonly [string, (text: string) => Buffer]>([
    ['a byte order mark and CRLF', (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`)],
    ['UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['big-endian UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
    ['comments in Latin-1', (text) => Buffer.from(text.replaceAll('\n', ' # \u00e9\n'), 'latin1')],
  ])('reads files with %s like plain ones', async (_, encode) => {
    const load = async (bytesOf: (text: string) => Buffer) => {
      await put({'cluster.conf': twoLinks});
      await writeFile(join(conf, 'cluster.conf'), bytesOf(twoLinks));
      await writeFile(join(conf, 'web.conf'), bytesOf(webService));
      const {config, findings: found} = await loadConfig({directory: conf, nodeName: 'node1'});
      return {config, found};
    };
    const plain = await load((text) => Buffer.from(text));
    expect(plain.config?.services).toHaveLength(1);
    expect(await load(encode)).toEqual(plain);
  });

  it.each([
    ['web.conf', '[DEFAULT]\ncomment = caf\u00e9\n  cr\u00e8me\n[env]\nroot = /caf\u00e9\n', 5],
    ['web.conf', '[env]\nroot = a\n  "b # caf\u00e9"\n', 3],
    ['web.conf', '[env]\nroot = `a\n# caf\u00e9`\n', 3],
    ['services', '# caf\u00e9\nweb /caf\u00e9 node1 node2 /bin/true\n', 2],
  ])('refuses Latin-1 in a value of %s, with line and remedy: %j', async (file, text, line) => {
    await put({'cluster.conf': twoLinks});
    await writeFile(join(conf, file), text, 'latin1');
    const {config, findings: found} = await loadConfig({directory: conf, nodeName: 'node1'});
    expect(config).toBeNull();
    expect(found.filter(({code}) => code === 'HA_CONF_NOT_UTF8')).toMatchObject([
      {file, line, severity: 'error', hint: expect.stringContaining('iconv')},
    ]);
  });

  it('gives a finding for each way in which the key can be wrong', async () => {
    await put({'cluster.conf': withDisk.replace('/dev/shared', join(base, 'disk'))});
    await writeFile(join(base, 'disk'), '');
    await truncate(join(base, 'disk'), 1_000_000);
    const key = join(conf, 'secret.key');
    expect(await findings()).toBe('');
    await chmod(key, 0o640);
    expect(await findings()).toContain('HA_CONF_SECRET_READABLE');
    await writeFile(key, 'short');
    await chmod(key, 0o600);
    expect(await findings()).toContain('HA_CONF_SECRET_SHORT');
    await writeFile(key, 'changeme'.repeat(8));
    expect(await findings()).toContain('HA_CONF_SECRET_SAMPLE');
    await writeFile(key, keyText().slice(2));
    expect(await findings()).toContain('HA_CONF_SECRET_FORMAT');
    await writeFile(key, `${'#'.repeat(4_096)}\n${keyText()}`);
    expect(await findings()).toContain('HA_CONF_SECRET_FORMAT');
    await rm(key);
    expect(await findings()).toContain('HA_CONF_SECRET_MISSING');
    await writeFile(join(base, 'key'), keyText(), {mode: 0o600});
    await symlink(join(base, 'key'), key);
    expect(await findings()).toContain('HA_CONF_SECRET_LINK');
  });
});

test.runIf(process.platform === 'linux')('a key that can not be read is an error', async () => {
  // The first byte of this file belongs to no memory, so reading it fails with EIO.
  const secret = await secretFact('/proc/self/mem');
  const {report, list} = collectFindings();
  checkSecret(secret, report);
  expect(render(list())).toContain('error HA_CONF_FILE_UNREADABLE');
  expect(render(list())).toEqual(naming('secret.key:0: error HA_CONF_FILE_UNREADABLE', 'EIO'));
});

describe('a configuration directory that others may write', () => {
  it('is refused as the daemon refuses it', async () => {
    await put({'cluster.conf': withDisk.replace('/dev/shared', join(base, 'disk'))});
    await writeFile(join(base, 'disk'), '');
    await truncate(join(base, 'disk'), 1_000_000);
    await chmod(conf, 0o757);
    expect(await findings()).toContain('HA_CONF_DIRECTORY_WRITABLE');
    await chmod(conf, 0o755);
    expect(await findings()).toBe('');
  });
});

describe('the host', () => {
  it('is asked for the device: a file has blocks of 512 bytes and its size', async () => {
    const device = join(base, 'disk');
    await put({'cluster.conf': withDisk.replace('/dev/shared', device)});
    const ask = async (): Promise<unknown> => {
      const {files} = await readConfigDirectory({directory: conf, nodeName: 'node1'});
      return Object.fromEntries(files.facts.devices)[device];
    };
    expect(await ask()).toBeNull();
    await writeFile(device, 'x'.repeat(5_000));
    expect(await ask()).toEqual({blockBytes: 512, bytes: 5_000});
    await rm(device);
    await symlink('/dev/null', device);
    expect(await ask()).toBeUndefined();
  });

  it('is asked for its interfaces, where it can tell', async () => {
    const {files} = await readConfigDirectory({directory: conf, nodeName: 'node1'});
    const {interfaces} = files.facts;
    expect(interfaces === null || interfaces.includes('lo')).toBe(true);
  });

  it('judges scripts and every folder on the way to them', async () => {
    const bin = join(base, 'bin');
    await mkdir(bin);
    const script = join(bin, 'ctl');
    await put({
      'cluster.conf': withDisk.replace('/dev/shared', '/dev/null'),
      'web.conf': webService.replace('/opt/web/ctl', script),
    });
    expect(await findings()).toContain('HA_CONF_SCRIPT_MISSING');
    await mkdir(script);
    expect(await findings()).toContain('HA_CONF_SCRIPT_UNFIT');
    await rm(script, {recursive: true});
    await executable(script, 0o644);
    expect(await findings()).toContain('HA_CONF_SCRIPT_NOT_EXECUTABLE');
    await chmod(script, 0o755);
    expect(await findings()).toBe('');
    await chmod(script, 0o757);
    expect(await findings()).toContain('HA_CONF_SCRIPT_WRITABLE');
    await chmod(script, 0o755);
    await chmod(bin, 0o777);
    expect(await findings()).toContain('HA_CONF_SCRIPT_WRITABLE');
    await chmod(bin, 0o1777);
    expect(await findings()).toBe('');
  });

  it('finds what the daemon would refuse to run, in the same words', async () => {
    const script = join(base, 'ctl');
    await put({
      'cluster.conf': withDisk.replace('/dev/shared', '/dev/null'),
      'web.conf': webService.replace('/opt/web/ctl', script),
    });
    const heads = [
      '',
      'exit 0\n',
      '#!/bin/sh\r\nexit 0\r\n',
      '#!/no/such\n',
      '#!\n',
      '#!/etc/passwd\n',
    ];
    for (const head of heads) {
      await writeFile(script, head);
      await chmod(script, 0o755);
      const refused = await checkProgram(script);
      const {findings: told} = await loadConfig({directory: conf, nodeName: 'node1'});
      const own = told.filter(({code}) => code === 'HA_CONF_SCRIPT_UNFIT');
      expect(own.map(({message}) => message)).toEqual([
        naming(refused.ok ? 'nothing' : refused.fault),
      ]);
    }
  });

  it('looks for the command that follows a copy of the files', async () => {
    const script = join(base, 'ctl');
    await executable(script);
    const service = webService.replace('/opt/web/ctl', script);
    await put({
      'cluster.conf': withDisk.replace('/dev/shared', '/dev/null'),
      'web.conf': `${service}[sync#i0]\npostsync = ${base}/no x\n`,
    });
    expect(await findings()).toContain('the script BASE/no is missing');
  });

  it('judges what a link leads to as well', async () => {
    const open = join(base, 'open');
    await mkdir(open);
    await executable(join(open, 'real'));
    await chmod(open, 0o777);
    await symlink(join(open, 'real'), join(base, 'link'));
    await put({
      'cluster.conf': withDisk.replace('/dev/shared', '/dev/null'),
      'web.conf': webService.replace('/opt/web/ctl', join(base, 'link')),
    });
    expect(await findings()).toContain('HA_CONF_SCRIPT_WRITABLE');
  });

  it('warns where the launchers lie on a file system that is not mounted here', async () => {
    await put({
      'cluster.conf': withDisk.replace('/dev/shared', '/dev/null'),
      'web.env': '[DEFAULT]\nnodes = node1 node2\n',
    });
    await symlink(join(base, 'not-mounted'), join(conf, 'web.d'));
    expect(await findings()).toMatchSnapshot();
    await mkdir(join(base, 'not-mounted'));
    await executable(join(base, 'not-mounted', 'S10web'), 0o600);
    await executable(join(base, 'not-mounted', 'C10web'));
    expect(await findings()).toMatchSnapshot();
  });
});

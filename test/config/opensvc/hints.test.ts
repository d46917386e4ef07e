/** Does what the hint of a finding says, and checks that a working service is left. */

import {describe, expect, it} from 'vitest';
import type {Finding} from '../../../src/config/findings/place.ts';
import {buildPlan} from '../../../src/failover/plan.ts';
import {readService} from './read.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#9]\nstart = /opt/a start\nstop = /opt/a stop\ncheck = /opt/a status\n';

/** Changes the file as an administrator who only reads the hint. */
function follow(text: string, {line, hint, message}: Finding): string {
  const lines = text.split('\n');
  const start = lines.slice(0, line).findLastIndex((one) => one.startsWith('['));
  const next = lines.findIndex((one, at) => at > start && one.startsWith('['));
  const end = next === -1 ? lines.length : next;
  const [, key, value] =
    /[Ww]rite (\w+(?:@\w+)?) = (\S(?:.*?\S)?)(?: in (?:that section|\[[\w#]+\]))?[.,](?: |$)/.exec(
      hint,
    ) ?? [];
  if (key !== undefined) {
    const old = lines.findIndex((one, at) => at > start && at < end && one.startsWith(`${key} =`));
    const at = old === -1 ? start + 1 : old;
    return lines.toSpliced(at, old === -1 ? 0 : 1, `${key} = ${value}`).join('\n');
  }
  const word = /^Write ([\w./:#-]+)\.$/.exec(hint)?.[1];
  const wrong = /^"(\w+)" must /.exec(message)?.[1];
  const near = /^Did you mean "(.+)"\?$/.exec(hint)?.[1];
  if (word !== undefined && wrong !== undefined) {
    return lines.with(line - 1, `${wrong} = ${word}`).join('\n');
  }
  if (near !== undefined) {
    return lines.with(line - 1, lines[line - 1]!.replace(/^\w+/, near)).join('\n');
  }
  if (/^Take \w+ out/.test(hint)) {
    const gone = /^Take (\w+) out/.exec(hint)![1]!;
    return lines.filter((one, at) => at < start || at >= end || !one.startsWith(gone)).join('\n');
  }
  throw new Error(`no action in the hint: ${hint}`);
}

describe('the hint of a finding', () => {
  it.each([
    ['a standby volume', '[disk#1]\ntype = lv\nvg = vg1\nname = a\nstandby = true\n'],
    [
      'an address inside a container without its container',
      '[container#0]\ntype = podman\n' +
        'image = pause\n[ip#0]\ntype = netns\nipname = 192.0.2.7\nipdev = br0\nnetmask = 24\n',
    ],
    [
      'an address of 1.x inside a container, without its type',
      '[container#0]\ntype = docker\nimage = pause\n[ip#0]\ncontainer_rid = container#0\n' +
        'ipname = 192.0.2.7\nipdev = br0\nnetmask = 24\n',
    ],
    ['an address without an interface', '[ip#1]\nipname = 192.0.2.7\n'],
    ['a mount without a folder', '[fs#1]\ntype = ext4\ndev = /dev/vg1/a\n'],
    ['a misspelt key', '[fs#1]\ntype = ext4\ndev = /dev/vg1/a\nmnt = /srv/a\nmnt_op = ro\n'],
    [
      'a mode that is not supported',
      '[container#0]\ntype = podman\nimage = pause\n[ip#0]\n' +
        'type = netns\nnetns = container#0\nipname = 192.0.2.7\nipdev = br0\nnetmask = 24\n' +
        'mode = ipvlan-l3\n',
    ],
    [
      'a copy of a snapshot that follows links',
      '[sync#1]\nsrc = /srv/a/\ndst = /srv/a\ntarget = nodes\noptions = -L\nsnap = yes\n',
    ],
    ['a group without a name', '[disk#1]\ntype = vg\n'],
    ['a volume without its group', '[disk#1]\ntype = lv\nname = a\n'],
    ['a folder without a path', '[fs#1]\ntype = directory\n'],
    ['a mode that is none', '[fs#1]\ntype = directory\npath = /srv/a\nperm = rwx\n'],
    ['a mode of a volume that is none', '[volume#1]\ndirperm = rwx\n'],
    ['a task without a command', '[task#1]\nschedule = @10\n'],
    ['a container without an image', '[container#1]\ntype = docker\ncommand = run\n'],
  ])('of %s leads to a service that starts', (_, section) => {
    let text = `${head}${app}${section}`;
    const worst = (): Finding | undefined => {
      const {findings} = readService(text);
      return (
        findings.find(({severity}) => severity === 'error') ??
        findings.find(({code}) => code === 'HA_CONF_UNKNOWN_KEY')
      );
    };
    expect(worst()).toBeDefined();
    for (let tries = 0; tries < 4; tries += 1) {
      const finding = worst();
      if (finding !== undefined) text = follow(text, finding);
    }
    expect(worst()).toBeUndefined();
    const {service} = readService(text);
    for (const kind of ['start', 'stop'] as const) {
      expect(buildPlan(service!, {kind, epoch: 1, count: 1}).ok).toBe(true);
    }
  });
});

it.each([
  ['a loop device without its type', '[disk#1]\nfile = /srv/a.img\n', 'Write type = loop.'],
  ['a task that renews certificates', '[task#1]\ntype = acme\n', 'certbot renew'],
  [
    'a stored variable that podman would read itself',
    '[task#1]\ntype = podman\nimage = a\nsecrets_environment = HTTPS_PROXY=mail/proxy\n',
    'run_args = --env-file=',
  ],
  ['a script with an argument', '[app#1]\nscript = /opt/b mail\nstart = true\n', 'start = COMMAND'],
])('the hint for %s names what works', (_, section, words) => {
  const scripts = new Map([['/opt/b mail', 'missing']]);
  const {findings} = readService(`${head}${app}${section}`, {scripts});
  expect(findings.map(({hint}) => hint).join('\n')).toContain(words);
});

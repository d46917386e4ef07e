import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {ResourceConfig} from '../../src/config/types.ts';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Readiness} from '../../src/base/common/readiness.ts';
import {accept, parse, twoLinks} from '../config/support.ts';
import {
  appResource,
  contextFor,
  fsResource,
  makeFolder,
  serviceOf,
  type Folder,
} from './scripts.ts';

const {driverFor} = createRegistry({node: nodeName('node1')});
let folder: Folder;

beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => folder.remove());

function ask(resource: ResourceConfig, more: object = {}): Promise<Readiness> {
  const context = {...contextFor(resource), isElsewhere: true, ...more};
  return driverFor(resource).ready(resource, context);
}

async function asking(text: string): Promise<ResourceConfig> {
  const script = await folder.script('app', text);
  return appResource({start: [script, 'start'], readyCommand: [script, 'ready']});
}

describe('the action ready', () => {
  test.each([
    [0, 'ready'],
    [1, 'not-ready'],
    [2, 'behind'],
  ])('exit code %i means %s, and the last line says why', async (code, word) => {
    const text = `echo one; printf '%s\\033 %s\\n\\n' $1 $HA_ACTION; echo noise >&2; exit ${code}`;
    expect(await ask(await asking(text))).toEqual({word, detail: 'ready? ready'});
  });

  test.each([
    ['exit 3', 'exit code 3', 10_000],
    ['kill -KILL $$', 'SIGKILL', 10_000],
    ['exec sleep 60', 'within', 300],
  ])('"%s" is unknown, with the reason', async (text, reason, deadlineMs) => {
    const found = await ask(await asking(text), {deadlineMs});
    expect(found).toEqual({word: 'unknown', detail: expect.stringContaining(reason)});
  });

  test.each([
    [String.raw`\177ELF\0\1`, 'no text'],
    [String.raw`\377\376\375a`, 'no text'],
    [String.raw`Ger\344t fehlt`, 't fehlt'],
  ])('shows the output %s as "%s"', async (bytes, shown) => {
    const found = await ask(await asking(`printf '${bytes}'; exit 1`));
    expect(found).toEqual({word: 'not-ready', detail: expect.stringContaining(shown)});
  });

  test('is not asked of a script on the unmounted disk of the service', async () => {
    const script = `${folder.path}/bin/app`;
    const app = appResource({start: [script, 'start'], readyCommand: [script, 'ready']});
    const service = serviceOf([fsResource({mountPoint: folder.path}), app]);
    expect((await ask(app, {service})).word).toBe('n/a');
  });
});

describe('the keys', () => {
  const files = (text: string, head = '') => ({
    'cluster.conf': twoLinks,
    'web.conf': `[DEFAULT]\nnodes = node1 node2\n${head}\n${text}\n`,
  });
  const service = (text: string, head = '') => accept(files(text, head)).services[0]!;
  const app = '[app#1]\nscript = /opt/web\nstart = yes\ncheck = yes\n';

  test.each([
    [app, undefined],
    [`${app}ready = no`, undefined],
    [`${app}ready = yes`, ['/opt/web', 'ready']],
    [`${app}type = simple\nready = /opt/ask web`, ['/opt/ask', 'web']],
    ['[systemd#1]\nunit = web\nready = /opt/ask web', ['/opt/ask', 'web']],
  ])('%j gives the command %j', (text, command) => {
    expect(service(text).resources[0]!.readyCommand).toEqual(command);
  });

  test('do not count in the checksum, so that they can be added node by node', () => {
    const asked = service(`${app}ready = yes`, 'ready_interval = 5s');
    expect(asked).toMatchObject({readyMs: 5_000, digest: service(app).digest});
  });

  test.each([
    [app, 'ready_interval = 10ms'],
    ['[app#1]\nstart = /opt/web\nready = yes', ''],
  ])('%j with %j is refused', (text, head) => {
    const errors = parse(files(text, head)).findings.filter(({severity}) => severity === 'error');
    expect(errors).toHaveLength(1);
  });
});

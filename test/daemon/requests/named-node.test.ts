/** A request that names a node is carried out there, or refused, wherever the service runs. */

import {readFileSync, writeFileSync} from 'node:fs';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import type {Command} from '../../../src/state/commands.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import {part} from '../../engine/resources/bench.ts';
import {eventually} from '../../eventually.ts';
import {patient, Site, type TestDaemon} from '../harness.ts';

const service = serviceName('db');
let site: Site;
let daemons: readonly TestDaemon[];

/** The starts and stops since the last call, as `stop app#1 node2`. */
function calls(): readonly string[] {
  const lines = readFileSync(`${site.path}/acts`, 'utf8').split('\n').slice(0, -1);
  writeFileSync(`${site.path}/acts`, '');
  return lines;
}

function section(rid: string): string {
  const words = (verb: string): string => `${verb} = /bin/sh ${site.path}/act ${verb} ${rid}\n`;
  return `[app#${rid}]\n${['start', 'stop', 'check'].map(words).join('')}`;
}

beforeAll(async () => {
  site = await Site.create(patient);
  writeFileSync(
    `${site.path}/act`,
    `up=${site.path}/up-$2-$HA_NODE
test $1 = check && exec test -f $up
echo "$1 app#$2 $HA_NODE" >> ${site.path}/acts
if test $1 = start; then touch $up; else rm -f $up; fi
`,
  );
  const head = '[DEFAULT]\nnodes = node1 node2\nclass = none\n';
  site.writeConf('db.conf', `${head}${section('1')}standby = yes\n${section('2')}`);
  site.writeCluster();
  daemons = [await site.daemon('node1').up(), await site.daemon('node2').up()];
  await daemons[0]!.reaches(service, 'STARTED');
  await eventually(async () => {
    expect((await daemons[1]!.view()).services.find(({name}) => name === service)?.owner).toBe(
      'node1',
    );
    expect(readFileSync(`${site.path}/acts`, 'utf8')).toContain('start app#1 node2');
  });
  calls();
}, 60_000);
afterAll(() => site.remove());

describe.each([0, 1])('a command for the passive node, given to daemon %i', (seat) => {
  test.each<Command>([
    {verb: 'restart', service},
    {verb: 'restart', service, select: part('app#2'), force: true},
    {verb: 'start', service, select: part('app#2')},
    {verb: 'switch', service, to: null},
  ])('is refused, also as a dry run: %j', async (command) => {
    const end = await daemons[seat]!.command(command, 'node2');
    expect(end).toMatchObject({exit: exitCodes.failed, data: {askNode: 'node1'}});
    const plan = await daemons[seat]!.ask({
      op: 'plan',
      node: nodeName('node2'),
      actor: 'test',
      command,
    });
    expect(plan.exit).toBe(exitCodes.failed);
    expect(calls()).toEqual([]);
  });

  test('restarts the standby resource of that node', async () => {
    const command = {verb: 'restart', service, select: part('app#1'), force: true} as const;
    expect((await daemons[seat]!.command(command, 'node2')).exit).toBe(exitCodes.done);
    expect(calls()).toEqual(['stop app#1 node2', 'start app#1 node2']);
  });
});

test('a command that names no node goes to the node that runs the service', async () => {
  const end = await daemons[1]!.command({verb: 'restart', service, select: part('app#2')});
  expect(end.exit).toBe(exitCodes.done);
  expect(calls()).toEqual(['stop app#2 node1', 'start app#2 node1']);
});

/** Every line that the tables of the client know: commands, options, words, names of programs. */

import {commands} from '../../src/cli/command-table/commands.ts';
import type {CommandSpec} from '../../src/cli/command-line/command-spec.ts';
import {opensvcVerbs} from '../../src/cli/other-names/svcmgr-line.ts';
import {options} from '../../src/cli/command-line/options.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {syncVerbs} from '../../src/base/common/sync-verbs.ts';

/** As it may be typed: with its value in both ways, and by its letter. */
function forms(name: keyof typeof options): readonly string[] {
  const spec: {takes: string; short?: string} = options[name];
  const short = spec.short === undefined ? [] : [`-${spec.short}`];
  if (spec.takes === 'nothing') return [`--${name}`, ...short];
  if (spec.takes === 'maybe') return [`--${name}`, `--${name}=1`];
  const repeated = spec.takes === 'values' ? [`--${name} 1 --${name} 2`] : [];
  return [`--${name} 1`, `--${name}=1`, ...short.map((one) => `${one} 1`), ...repeated];
}

/** Its page is asked for, so that nothing is done. */
export function pages(): readonly string[] {
  return commands.flatMap(({name, aliases = [], options: own}) => [
    ...[name, ...aliases].map((one) => `ha ${one} --help`),
    ...own.flatMap((option) => forms(option).map((form) => `ha ${name} ${form} --help`)),
  ]);
}

/** Commands that act on files of the system, draw for ever or only end when told. */
const notCalled = [
  'demo',
  'monitor',
  'carp',
  'simulate',
  'drill',
  'hook',
  'report',
  'init',
  'invite',
];

const words: Readonly<Record<string, readonly string[]>> = {
  SVC: ['web'],
  NODE: ['node2'],
  COMMAND: ['status'],
  TASK: ['task#1'],
};

function withOperands({name, operands, needed}: CommandSpec): readonly string[] {
  if (operands.some((one) => words[one] === undefined)) return [];
  const all = operands.map((one) => words[one]![0]!);
  const counts = Array.from({length: all.length - needed + 1}, (_, more) => needed + more);
  return counts.map((count) => ['ha', name, ...all.slice(0, count)].join(' '));
}

const linesOf = (text: string): readonly string[] => text.trim().split('\n');

/** Words of commands that choose among actions by themselves. */
const actions = linesOf(`
ha config print
ha config print web
ha config validate
ha config validate web
ha config get web app#1.start
ha config edit web
ha config set web env.port=1
ha config unset web env.port
ha config create mail --kw nodes=node1
ha config history
ha config diff
ha config rollback 1
ha config rename web shop
ha config remove web --yes
ha key change
ha node add node3
ha node replace node2 node3
ha node remove node2
ha dr status
ha dr status web
ha dr test web
ha dr test web --at 2h
ha dr test web --end
ha dr failover web --to node2 --yes
ha dr failback web --yes
ha dr setup-user
ha hook hast split-brain disk1
ha hook drbd sync r0
ha hook devd CARP 1@em0 MASTER
ha hook carp 1@em0 MASTER
ha hook ip LINK eth0 DOWN
ha hook udev remove sdb
ha hook install --dry-run
ha completion bash
ha completion zsh
ha completion fish
ha daemon stop --yes
ha daemon stop --keep --yes
ha daemon reload
ha array check array1
ha proxy check
ha node drain node2
ha confirm-dead node2 --i-have-checked
ha fence node2 --yes
ha web openapi
ha web certificate
ha web certificate new --yes
ha web certificate extend
ha web token list
ha web token add deploy --role look
ha web token add deploy --role operate
ha web token add deploy --role admin
ha web token remove deploy
ha alert list
ha alert test
ha witness check
ha witness renew blue
ha witness remove blue --yes
ha import opensvc /nonexistent --dry-run
ha import pacemaker /nonexistent --dry-run
ha --version
`);

const openha = linesOf(`
service -s
service -s -c
service -i web
service -A stop
service -A web start
service -A web stop
service -A web freeze-stop
service -A web freeze-start
service -A web unfreeze
service -A web force-stop
service -A web force-start
service -a mail /opt/mail node1 node2 /bin/true
service -r mail
hb -s
hb -a -n node1 -t net -i eth0 -d 239.1.1.1 -p 1234 -T 10
hb -a -n node1 -t unicast -i eth0 -d 192.0.2.1 -p 1234 -T 10
hb -a -n node1 -t disk -d /dev/sdb -p 0 -T 10
hb -a -n node1 -t dio -d /dev/sdb -p 0 -T 10
hb -r -n node1 -t net -i eth0 -d 239.1.1.1 -p 1234
openha status
openha ps
openha service -s
openha hb -s
openha kill --yes
ha service -s
ha hb -s
ha openha status
`);

/** Actions of a service, beside those of the table. */
const spellings = linesOf(`
print_status
print_config
get --param nodes
set --param env.a --value 1
run --rid task#1
start --rid app#1
stop --cluster
sync nodes
syncnodes
sync_all
`);

/** Called where no daemon runs: what is understood ends otherwise than with "usage". */
export function calls(): readonly string[] {
  const plain = commands.filter(({name}) => !notCalled.includes(name)).flatMap(withOperands);
  const safe = plain.filter((line) => line !== 'ha daemon' && line !== 'ha proxy');
  const copies = syncVerbs.flatMap((verb) => [`ha sync ${verb} web`, `ha sync${verb} web`]);
  const ofService = [...opensvcVerbs.filter((verb) => verb !== 'run'), ...spellings];
  const opensvc = ofService.flatMap((line) => [`web ${line}`, `svcmgr -s web ${line}`]);
  return [...new Set([...safe, ...actions, ...copies, ...openha, ...opensvc])];
}

export const codeNames: ReadonlyMap<number, string> = new Map(
  Object.entries(exitCodes).map(([name, code]) => [code, name]),
);

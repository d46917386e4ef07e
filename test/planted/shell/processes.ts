/** Slips in starting, watching and ending the programs of others. */

import type {Defect} from '../defect.ts';

const run = {test: 'test/host/run.test.ts'};
const programs = {test: 'test/host/check-program.test.ts'};

export const processes: readonly Defect[] = [
  {
    name: 'a program goes on behind its deadline',
    file: 'base/host/run.ts',
    find: "const ended = ending === 'exit' || (await endChild(child, options, graceMs));",
    replace: 'const ended = graceMs >= 0;',
    by: run,
  },
  {
    name: 'a process that can not be ended counts as ended',
    file: 'base/host/run.ts',
    find: '    began: true,\n    ended,\n',
    replace: '    began: true,\n    ended: true,\n',
    by: run,
  },
  {
    name: 'a program gets the environment of the daemon',
    file: 'base/host/run.ts',
    find: 'environment: {PATH: fixedPath,',
    replace: 'environment: {...(process.env as Record<string, string>), PATH: fixedPath,',
    by: run,
  },
  {
    name: 'what a program prints is kept without an end',
    file: 'base/host/run.ts',
    find: 'const bytesMax = options.outputBytesMax ?? outputBytesMax;',
    replace: 'const bytesMax = Infinity;',
    by: run,
  },
  {
    name: 'a link that another user can turn round is followed',
    file: 'base/host/foreign-writer.ts',
    find: 'if (!isOurUser(stats.uid, owner)) {\n      const why = `the link',
    replace: 'if (stats.uid < 0) {\n      const why = `the link',
    by: programs,
  },
  {
    name: 'a file that every group can write to is acted on',
    file: 'base/host/foreign-writer.ts',
    find: 'if (!isOurGroup(stats.gid))',
    replace: 'if (stats.gid < 0)',
    by: {test: 'test/config/io/writers.test.ts', title: 'it can be written by a group of others'},
  },
  {
    name: 'whom an access list lets write to a script is not seen',
    file: 'base/host/foreign-writer.ts',
    find: 'const {users, groups} = await system.listedWriters(at);',
    replace: 'const {users, groups} = await system.listedWriters(`${at}.none`);',
    by: {test: 'test/config/io/writers.test.ts', title: 'lets a user of its access list write'},
  },
  {
    name: 'the hooks of a container are called whoever can change its file',
    file: 'drivers/container/lxc/type.ts',
    find: 'foreignConfigs: configFile === null ? [] : [configFile],',
    replace: 'foreignConfigs: [],',
    by: {test: 'test/config/io/writers.test.ts', title: 'it can be written by everybody'},
  },
  {
    name: 'service files are read whoever can change them',
    file: 'config/check/deciding-files.ts',
    find: "const ownNames = [...texts.keys()].filter((name) => !name.includes('/'));",
    replace: 'const ownNames = [...texts.keys()].filter((name) => name === clusterFile);',
    by: {test: 'test/config/io/writers.test.ts', title: 'it can be written by everybody'},
  },
  {
    name: 'a launcher that a package left behind is called',
    file: 'base/common/launcher-name.ts',
    find: 'if (leftoverPattern.test(name)) return',
    replace: "if (leftoverPattern.test(name) && name === '') return",
    by: {test: 'test/drivers/app.test.ts'},
  },
  {
    name: 'launchers are called in the order of their names',
    file: 'base/host/launchers.ts',
    find: 'a.number - b.number || ',
    replace: '',
    by: {test: 'test/drivers/app.test.ts'},
  },
  {
    name: 'a start goes on though the check script has refused it',
    file: 'drivers/script/driver.ts',
    find: 'if (refusal !== null) return refusal;',
    replace: '',
    by: {test: 'test/drivers/script.test.ts'},
  },
  {
    name: 'the time of the check script does not count in the deadline of the start',
    file: 'base/os/deadline.ts',
    find: 'Math.min(limitMs, this.leftMs)',
    replace: 'Math.min(limitMs, this.limitMs)',
    by: {test: 'test/drivers/script.test.ts'},
  },
  {
    name: 'a blocking command that failed does not keep the start from going on',
    file: 'drivers/kit/triggers.ts',
    find: "if (refusal !== null && action !== 'stop') {",
    replace: "if (refusal !== null && isStuck(refusal) && action !== 'stop') {",
    by: {test: 'test/drivers/triggers.test.ts'},
  },
  {
    name: 'each command around an action has the whole deadline of it',
    file: 'drivers/kit/triggers.ts',
    find: 'runOne(stepOf(whole), ',
    replace: 'runOne({...whole, context: begun(around.context)}, ',
    by: {test: 'test/drivers/triggers.test.ts'},
  },
  {
    name: 'what runs before a stop may use up its deadline',
    file: 'drivers/kit/triggers.ts',
    find: 'const preStopShare = 1 / 2;',
    replace: 'const preStopShare = 1;',
    by: {test: 'test/drivers/triggers.test.ts'},
  },
  {
    name: 'the time in which a record waits for the disk does not count in the deadline',
    file: 'drivers/kit/call.ts',
    find: 'deadlineMs: order.context.deadline.leftMs,',
    replace: 'deadlineMs: order.context.deadline.limitMs,',
    by: {test: 'test/failover/io/deadline.test.ts'},
  },
];

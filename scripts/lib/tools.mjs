// `npm run bench` and `npm run tool -- NAME` run the programs that measure the product or search it
// for faults. Their results are not recorded. A fault that they find becomes an ordinary test.

import {build} from './build.mjs';
import {fuzz} from './fuzz.mjs';
import {withoutNetwork} from './isolation.mjs';
import {installPackages, machinePackages, wanted} from './packages.mjs';
import {run, say} from './process.mjs';

const runProgram = (name, args) =>
  run([...withoutNetwork(), 'node', `test/${name}/main.ts`, ...args]);

/** Runs a program that starts real nodes. `more` lists the packages that only it needs. */
async function runOnNodes(name, args, more = {}) {
  installPackages({...wanted, ...more});
  return (await build()) || runProgram(name, args);
}

export const bench = (args) => runOnNodes('bench', args, machinePackages);

const tools = {
  sim: async (args) => (await build()) || run(['bin/ha', 'simulate', ...args]),
  planted: (args) => runProgram('planted', args),
  mutants: (args) => runProgram('mutants', args),
  fuzz,
  chaos: (args) => runOnNodes('chaos', args),
  load: (args) => runOnNodes('load', args),
};

export function tool([name = '', ...args]) {
  if (Object.hasOwn(tools, name)) return tools[name](args);
  say(`expected one of ${Object.keys(tools).join(', ')}, found "${name}"`);
  return 2;
}

/**
 * A child process that checks the configuration files once, and prints the result as one line. Its
 * argument is JSON with the options and the cluster name. After printing, it waits for the parent
 * to kill it, because exiting by itself could cut off the output.
 */

import {setPriority} from 'node:os';
import {judgeFiles} from './judge-files.ts';

/** This process gets a low priority, because the services are more important. */
const niceness = 10;

setPriority(niceness);
const {options, cluster} = JSON.parse(process.argv[2]!) as {
  readonly options: Parameters<typeof judgeFiles>[0];
  readonly cluster: string;
};
const judged = await judgeFiles(options, cluster);
process.stdout.write(`${JSON.stringify(judged)}\n`);
process.stdin.resume();

/**
 * `symrdf` and `symdg` of EMC Solutions Enabler over two arrays that are one file: one device group
 * with one pair. What it refuses is what the pair's state does not allow.
 * The elements of a query follow `drivers/ressyncsymsrdfs/testdata/symdrf_query` of OpenSVC 3.
 * That sample is synchronized: the invalid tracks of a split pair are not confirmed by it.
 * Called as `symrdf.ts STATE ARRAY PROGRAM ARGUMENTS...`.
 */

import {lockState, readState, writeState} from './state-file.ts';

export interface Pair {
  /** The array that has R1; the other one has R2. */
  first: string;
  state: string;
  /** Arrays whose device can be written. */
  writable: readonly string[];
  readonly arrays: readonly [string, string];
  links: 'up' | 'down';
  /** Tracks that were written on R1 alone, and on R2 alone. */
  readonly written?: readonly [number, number];
  readonly log: string[];
}

const [stateFile = '', array = '', program = '', ...words] = process.argv.slice(2);
lockState(stateFile);
const pair = readState(stateFile) as Pair;
const second = pair.arrays.find((one) => one !== pair.first)!;
const isFirst = array === pair.first;

function fail(text: string): never {
  console.error(`\n${text}`);
  process.exit(1);
}

const stateOf = (name: string): string =>
  pair.writable.includes(name) ? 'Ready' : 'Write Disabled';
const print = (body: string): void =>
  console.log(`<?xml version="1.0" standalone="yes" ?>\n<SymCLI_ML><DG>${body}</DG></SymCLI_ML>`);

/**
 * The device follows `opensvc/tests/resource/sync/symsrdf/fixtures/list_pd_1.symdg.xml` of OpenSVC
 * 2.1. The type is where `get_dg_rdf_type` of its driver `sync/symsrdfs/__init__.py` reads it.
 */
function list(): void {
  const about = `<DG_Info><name>DG1</name><type>RDF${isFirst ? 1 : 2}</type></DG_Info>`;
  const port = '<Front_End><Port><pd_name>/dev/sdq</pd_name></Port></Front_End>';
  print(`${about}<Device><Dev_Info><ld_name>DEV001</ld_name></Dev_Info>${port}</Device>`);
}

function query(): void {
  const state = pair.links === 'down' ? 'Partitioned' : pair.state;
  const other = pair.arrays.find((one) => one !== array)!;
  const r2 = `<r2_invalids>${pair.written?.[0] ?? 0}</r2_invalids>`;
  const r1 = `<r1_invalids>${pair.written?.[1] ?? 0}</r1_invalids>`;
  const own = `<Source><ld_name>DEV001</ld_name><state>${stateOf(array)}</state>${r2}</Source>`;
  const theirs = `<Target><state>${stateOf(other)}</state>${r1}</Target>`;
  const about = `<mode>Synchronous</mode><pair_state>${state}</pair_state>`;
  print(`<RDF_Pair>${about}${own}${theirs}</RDF_Pair>`);
}

/**
 * From which states, to which, and who can write then. The words are those of OpenSVC's driver. Its
 * `start` shows that a partitioned R2 can fail over, and that R1 is write-protected when failed
 * over. No source was found for the other transitions, nor for the texts and exit codes.
 */
const operations: Readonly<
  Record<string, readonly [readonly string[], string, readonly string[]]>
> = {
  'suspend': [['Synchronized'], 'Suspended', [pair.first]],
  'resume': [['Suspended'], 'Synchronized', [pair.first]],
  'split': [['Synchronized', 'Suspended'], 'Split', pair.arrays],
  'establish': [['Split', 'Suspended'], 'Synchronized', [pair.first]],
  'failover': [['Synchronized', 'Suspended'], 'Failed Over', [second]],
  'failover -establish': [['Synchronized'], 'Synchronized', [second]],
};

function change(): void {
  const line = words.slice(words.indexOf('-noprompt') + 1, words.indexOf('-i')).join(' ');
  const [from, to, writable] = operations[line] ?? fail(`Invalid argument ${line}`);
  if (pair.links === 'down') {
    if (line !== 'failover' || isFirst) fail('The remote Symmetrix could not be reached');
    pair.writable = [...pair.writable, array];
  } else {
    if (!from.includes(pair.state)) fail(`The device is in an invalid RDF state: ${pair.state}`);
    pair.state = to;
    pair.writable = writable;
    if (line === 'failover -establish') pair.first = second;
  }
  pair.log.push(line);
  console.error(`\nThe RDF '${line}' operation successfully executed for device group 'DG1'.`);
}

if (after('-g') !== 'DG1') fail(`The device group ${after('-g')} does not exist`);
if (program === 'symdg') list();
else if (words.includes('query')) query();
else {
  change();
  writeState(stateFile, pair);
}

function after(word: string): string {
  return words[words.indexOf(word) + 1] ?? '';
}

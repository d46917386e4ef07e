// The pages for man(1). They are made from the command table and from docs/, so that the manual,
// the help and these pages say the same.

import {mkdir, readdir, readFile, writeFile} from 'node:fs/promises';
import {join, posix} from 'node:path';
import {root} from '../lib/process.mjs';
import {escaped, roffOf} from './roff.mjs';
import {zipped} from './zipped.mjs';

function page(name, {section, known, summary, body}) {
  const also = overviews.filter((one) => one !== `${name}(${section})`);
  const others = also.map((one) => `.BR ${one.replace('(', ' (')}`).join(' ,\n');
  // No hyphens at the end of a line: they would cut commands and keys. Versions of groff differ.
  return `.nr HY 0
.ds AD l
.TH ${name.toUpperCase()} ${section} "" "understudy ${known.version}" "understudy"
.nh
.ad l
.SH NAME
${escaped(name)} \\- ${escaped(summary)}
${body}.SH SEE ALSO
${others}
.PP
The whole manual, with the files *.md that this page names: ${escaped(known.documents)}
`;
}

const overviews = ['ha(1)', 'ha.conf(5)', 'ha-service(5)', 'ha-concepts(7)'];

const term = (left, text) => `.TP\n\\fB${escaped(left)}\\fR\n${escaped(text)}\n`;

const reference = (...names) => names.map((name) => `reference/${name}.md`);
const types = (await readdir(join(root, 'docs/reference/types')))
  .filter((name) => name !== 'index.md')
  .map((name) => `reference/types/${name}`);

/** The pages of docs/ that make up a manual page. */
const sources = {
  'ha.conf(5)': ['configuration.md', ...reference('cluster-conf', 'array-proxy-ini')],
  'ha-service(5)': [...reference('resources', 'service-file', 'actions'), ...types.sort()],
  'ha-concepts(7)': ['concepts.md'],
};
const titleOf = (name) => Object.keys(sources).find((title) => sources[title].includes(name));

/** Its words, in which code may have brackets, and its file without the heading. */
const link = /\[((?:`[^`\n]*`|[^[\]`])+)\]\(([^)#]*)[^)]*\)/g;

/** A link can not be followed here, so it says where it leads: to a manual page, or to a file. */
function spelled(words, target, from) {
  if (/^\w+:/.test(target)) return `${words} (${target})`;
  const name = target === '' ? from : posix.join(posix.dirname(from), target);
  const place = titleOf(name) ?? name;
  if (/^[\w/-]+\.md$/.test(words)) return place;
  return place === (titleOf(from) ?? from) ? words : `${words} (see ${place})`;
}

async function textOf(name) {
  const source = await readFile(join(root, 'docs', name), 'utf8');
  const type = types.includes(name) ? `\`${posix.basename(name, '.md')}\`: ` : '';
  // A page of docs/ says first who needs it.
  return source
    .replace(/^# /, `# ${type}`)
    .replace(/^\*\*Who needs this:\*\*.*?\.\s+/ms, '')
    .replaceAll(/^!\[.*\n/gm, '')
    .replaceAll(link, (_, words, target) => spelled(words, target, name));
}

/** The first page is the description. Each further page becomes a section. */
async function ofDocument(...names) {
  const [first, ...others] = await Promise.all(names.map(textOf));
  const sections = others.map((text) => text.replaceAll(/^#+ /gm, '#$&'));
  const text = await roffOf([first, ...sections].join('\n'));
  return text.startsWith('.SH ') ? text : `.SH DESCRIPTION\n${text}`;
}

async function exitCodes() {
  const text = await ofDocument('reference/exit-codes.md');
  return text.replaceAll('.SH ', '.SS ').replace('.SS DESCRIPTION', '.SH EXIT STATUS');
}

const examplesOf = (rows) => `.SH EXAMPLES\n${rows.map((row) => term(...row)).join('')}`;

/** The section of a command in the details. */
async function detailsOf(heading, details) {
  const text = details.split(`\n## ha ${heading}\n`)[1]?.split('\n## ')[0];
  if (text === undefined) return '';
  return `.SH DESCRIPTION\n${await roffOf(text)}`;
}

async function commandPage(command, known) {
  const {usage, optionUsage, options, globalOptions} = known;
  const isGlobal = (name) => Number(globalOptions.includes(name));
  const ownFirst = command.options.toSorted((one, other) => isGlobal(one) - isGlobal(other));
  const list = ownFirst.map((name) =>
    name === 'run' && command.runHelp !== undefined
      ? term('--run COMMAND', command.runHelp)
      : term(optionUsage(name), options[name].help),
  );
  const body = `${examplesOf(command.examples)}.SH SYNOPSIS
\\fBha\\fR ${escaped(usage(command))} [options]
${await detailsOf(usage(command), known.details)}.SH OPTIONS
${list.join('')}`;
  const {summary} = command;
  return page(`ha-${command.name}`, {section: 1, known, summary, body});
}

/** The sections of the details that belong to no single command. */
function common(details) {
  const sections = details.split(/^(?=## )/m).slice(1);
  return roffOf(sections.filter((text) => !text.startsWith('## ha ')).join(''));
}

/** An example file of conf/, without its comments. */
async function exampleOf(name) {
  const text = await readFile(join(root, 'conf', name), 'utf8');
  const lines = text.replaceAll(/^#.*\n/gm, '').replaceAll(/\n{3,}/g, '\n\n');
  const title = `\\fB${name.replace('.example', '')}\\fR:`;
  return `.SH EXAMPLES\n${title}\n.PP\n.RS 4\n.nf\n${escaped(lines.trim())}\n.fi\n.RE\n`;
}

async function overviewPage(known) {
  const {commands, groups, usage} = known;
  const lists = groups.map((group) => {
    const members = commands.filter((command) => command.group === group);
    return `.SS ${group}\n${members.map((one) => term(usage(one), one.summary)).join('')}`;
  });
  const everyday = commands.filter((one) => one.isEveryday).map((one) => one.examples[0]);
  const body = `${examplesOf(everyday)}.SH SYNOPSIS
\\fBha\\fR COMMAND [options]
.SH DESCRIPTION
understudy runs a service on one node of a cluster. If that node fails, another node starts the
service, after fencing or a lease has made sure that the first node has stopped it.
.PP
Each command has a page of its own, such as
.BR ha\\-status (1).
.SH COMMANDS
${lists.join('')}${await common(known.details)}${await exitCodes()}`;
  const summary = 'control a failover cluster';
  return page('ha', {section: 1, known, summary, body});
}

/** Writes man1, man5 and man7 below `target`. `documents`: where the machine will have docs/. */
export async function writeManual(target, {version, documents}) {
  const dist = join(root, 'dist/cli');
  const {commands} = await import(join(dist, 'command-table/commands.js'));
  const {groups} = await import(join(dist, 'command-line/command-spec.js'));
  const {usage, optionUsage} = await import(join(dist, 'command-line/help.js'));
  const {options, globalOptions} = await import(join(dist, 'command-line/options.js'));
  const details = await textOf('reference/command-details.md');
  const table = {commands, groups, usage, optionUsage, options, globalOptions};
  const known = {...table, details, version, documents};
  const file = async (name, summary, example) => {
    const body = `${await exampleOf(example)}${await ofDocument(...sources[`${name}(5)`])}`;
    return page(name, {section: 5, known, summary, body});
  };
  const ofCommands = commands.map(async (one) => [
    `man1/ha-${one.name}.1`,
    await commandPage(one, known),
  ]);
  const pages = {
    'man1/ha.1': await overviewPage(known),
    ...Object.fromEntries(await Promise.all(ofCommands)),
    'man5/ha.conf.5': await file('ha.conf', 'files of a failover cluster', 'cluster.conf.example'),
    'man5/ha-service.5': await file(
      'ha-service',
      'a service and its resources',
      'SERVICE.conf.example',
    ),
    'man7/ha-concepts.7': page('ha-concepts', {
      section: 7,
      known,
      summary: 'service, heartbeat, lease, fencing and class',
      body: await ofDocument(...sources['ha-concepts(7)']),
    }),
  };
  for (const folder of ['man1', 'man5', 'man7']) {
    await mkdir(join(target, folder), {recursive: true});
  }
  for (const [name, text] of Object.entries(pages)) {
    await writeFile(join(target, `${name}.gz`), zipped(text));
  }
}

// The pages for man(1). They are made from the command table and from docs/, so that the manual,
// the help and these pages say the same.

import {mkdir, readdir, readFile, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {root} from '../lib/process.mjs';
import {escaped, roffOf} from './roff.mjs';
import {zipped} from './zipped.mjs';

function page(name, {section, known, summary, body, also}) {
  const others = also.map((one) => `.BR ${one.replace('(', ' (')}`).join(' ,\n');
  return `.TH ${name.toUpperCase()} ${section} "" "understudy ${known.version}" "understudy"
.SH NAME
${escaped(name)} \\- ${escaped(summary)}
${body}.SH SEE ALSO
${others}
.PP
The whole manual: ${escaped(known.documents)}
`;
}

const term = (left, text) => `.TP\n\\fB${escaped(left)}\\fR\n${escaped(text)}\n`;

/** What man(1) calls a page of docs/. */
const titles = {configuration: 'ha.conf(5)', resources: 'ha-service(5)'};

async function textOf(name) {
  const source = await readFile(join(root, 'docs', name), 'utf8');
  // A page of docs/ says first who needs it.
  return source
    .replace(/^\*\*Who needs this:\*\*.*?\.\s+/ms, '')
    .replaceAll(/\[(configuration|resources)\.md\]\([^)]*\)/g, (_, file) => titles[file]);
}

/** The first page is the description. Each further page becomes a section. */
async function ofDocument(...names) {
  const [first, ...others] = await Promise.all(names.map(textOf));
  const sections = others.map((text) => text.replaceAll(/^#+ /gm, '#$&'));
  return `.SH DESCRIPTION\n${await roffOf([first, ...sections].join('\n'))}`;
}

async function exitCodes() {
  const text = await ofDocument('reference/exit-codes.md');
  return text.replaceAll('.SH ', '.SS ').replace('.SS DESCRIPTION', '.SH EXIT STATUS');
}

function commandPage(command, known) {
  const {usage, optionUsage, options} = known;
  const list = command.options.map((name) =>
    name === 'run' && command.runHelp !== undefined
      ? term('--run COMMAND', command.runHelp)
      : term(optionUsage(name), options[name].help),
  );
  const examples = command.examples.map(([line, text]) => term(line, text));
  const body = `.SH SYNOPSIS
\\fBha\\fR ${escaped(usage(command))} [options]
.SH OPTIONS
${list.join('')}.SH EXAMPLES
${examples.join('')}`;
  const also = ['ha(1)', 'ha.conf(5)', 'ha-service(5)'];
  const {summary} = command;
  return page(`ha-${command.name}`, {section: 1, known, summary, body, also});
}

async function overviewPage(known) {
  const {commands, groups, usage} = known;
  const lists = groups.map((group) => {
    const members = commands.filter((command) => command.group === group);
    return `.SS ${group}\n${members.map((one) => term(usage(one), one.summary)).join('')}`;
  });
  const body = `.SH SYNOPSIS
\\fBha\\fR COMMAND [options]
.SH DESCRIPTION
understudy runs a service on one node of a cluster. If that node fails, another node starts the
service, but only with proof that the first node has stopped it.
.PP
Each command has a page of its own, such as
.BR ha\\-status (1).
.SH COMMANDS
${lists.join('')}${await exitCodes()}`;
  const summary = 'control a failover cluster';
  const also = ['ha.conf(5)', 'ha-service(5)'];
  return page('ha', {section: 1, known, summary, body, also});
}

/** Writes man1 and man5 below `target`. `documents`: where the machine will have docs/. */
export async function writeManual(target, {version, documents}) {
  const dist = join(root, 'dist/cli');
  const {commands} = await import(join(dist, 'command-table/commands.js'));
  const {groups} = await import(join(dist, 'command-line/command-spec.js'));
  const {usage, optionUsage} = await import(join(dist, 'command-line/help.js'));
  const {options} = await import(join(dist, 'command-line/options.js'));
  const known = {commands, groups, usage, optionUsage, options, version, documents};
  const file = async (name, summary, sources) => {
    const also = ['ha(1)', name === 'ha.conf' ? 'ha-service(5)' : 'ha.conf(5)'];
    return page(name, {section: 5, known, summary, body: await ofDocument(...sources), also});
  };
  const types = (await readdir(join(root, 'docs/reference/types'))).sort();
  const pages = {
    'man1/ha.1': await overviewPage(known),
    ...Object.fromEntries(
      commands.map((one) => [`man1/ha-${one.name}.1`, commandPage(one, known)]),
    ),
    'man5/ha.conf.5': await file('ha.conf', 'files of a failover cluster', [
      'configuration.md',
      'reference/cluster-conf.md',
      'reference/array-proxy-ini.md',
      'reference/service-file.md',
    ]),
    'man5/ha-service.5': await file('ha-service', 'resources of a service', [
      'reference/resources.md',
      'reference/actions.md',
      ...types.filter((name) => name !== 'index.md').map((name) => `reference/types/${name}`),
    ]),
  };
  for (const folder of ['man1', 'man5']) await mkdir(join(target, folder), {recursive: true});
  for (const [name, text] of Object.entries(pages)) {
    await writeFile(join(target, `${name}.gz`), zipped(text));
  }
}

/**
 * Completion scripts for three shells, made from the command table. They ask the daemon for the
 * names of services and nodes. conf/completion/ contains the same scripts for packages, and a test
 * compares them.
 */

import {hintSources} from '../../base/common/hint.ts';
import {patchActions} from '../../base/common/patch.ts';
import {singleQuoted as quoted} from '../../base/common/shell-word.ts';
import {syncVerbs} from '../../base/common/sync-verbs.ts';
import type {CommandSpec, Operand} from './command-spec.ts';
import {options, type OptionName} from './options.ts';

const actions: Readonly<Record<string, readonly string[]>> = {
  dr: ['status', 'test', 'failover', 'failback', 'setup-user', 'check-user'],
  daemon: ['stop', 'reload'],
  node: ['add', 'replace', 'remove'],
  key: ['change'],
  patch: patchActions,
  array: ['check'],
  carp: ['watch'],
  web: ['token', 'certificate', 'openapi'],
  proxy: ['check', 'import'],
  import: ['heartbeat', 'keepalived', 'opensvc', 'pacemaker', 'patroni'],
  config: [
    'create',
    'print',
    'get',
    'set',
    'unset',
    'edit',
    'validate',
    'rename',
    'remove',
    'history',
    'diff',
    'rollback',
  ],
};
const shells = ['bash', 'zsh', 'fish'];

type Commands = readonly CommandSpec[];

function namesOf(commands: Commands): readonly string[] {
  return commands.flatMap((command) => [command.name, ...(command.aliases ?? [])]).sort();
}

function flagsOf(command: CommandSpec): readonly string[] {
  return command.options.map((name) => `--${name}`);
}

/**
 * Returns the fixed values to offer when completing an operand. Returns null for services and
 * nodes, whose names the completion script must get from the daemon.
 */
function wordsOf(
  commands: Commands,
  command: CommandSpec,
  operand: Operand,
): readonly string[] | null {
  switch (operand) {
    case 'SVC':
    case 'NODE':
      return null;
    case 'COMMAND':
      return namesOf(commands);
    case 'SHELL':
      return shells;
    case 'ACTION':
    case 'KIND':
      return actions[command.name] ?? [];
    case 'VERB':
      return syncVerbs;
    case 'SOURCE':
      return [...hintSources, 'install', 'uninstall'];
    case 'EVENT':
    case 'WORD':
    case 'KEY':
    case 'FILE':
    case 'PATH':
    case 'TASK':
    case 'ARRAY':
    case 'INTERFACE':
    case 'HOST':
    case 'CODE':
      return [];
  }
}

/**
 * Returns the possible operands as text for a completion script: the words themselves, or a command
 * that prints them, such as `$(ha completion services 2>/dev/null)`.
 */
function shellWords(commands: Commands, command: CommandSpec): string {
  const texts = command.operands.map((operand) => {
    const words = wordsOf(commands, command, operand);
    if (words !== null) return words.join(' ');
    return `$(ha completion ${operand === 'SVC' ? 'services' : 'nodes'} 2>/dev/null)`;
  });
  return texts.filter((text) => text !== '').join(' ');
}

export function bashScript(commands: Commands): string {
  const cases = commands.map((command) => {
    const pattern = [command.name, ...(command.aliases ?? [])].join('|');
    const flags = flagsOf(command).join(' ');
    return `    ${pattern}) flags="${flags}" words="${shellWords(commands, command)}" ;;`;
  });
  return `# bash completion for ha; made by: ha completion bash
_ha() {
  local word=\${COMP_WORDS[COMP_CWORD]} before=\${COMP_WORDS[COMP_CWORD-1]} flags= words= verb= i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case \${COMP_WORDS[i]} in
      -*) ;;
      *) verb=\${COMP_WORDS[i]}; break ;;
    esac
  done
  local keyed=' config +(get|set|unset) +[^ ]+ +([^ -][^ ]* +)*([^ -][^ ]*)?$'
  if [[ \${COMP_LINE:0:COMP_POINT} =~ $keyed ]]; then
    mapfile -t COMPREPLY < <(ha completion "key:\${BASH_REMATCH[3]}" 2>/dev/null)
    # bash replaces only what follows "=". After a key of "set" comes no blank.
    COMPREPLY=("\${COMPREPLY[@]#*=}")
    COMPREPLY=("\${COMPREPLY[@]// /\\\\ }")
    [[ \${BASH_REMATCH[1]} != set || \${BASH_REMATCH[3]} == *=* ]] || compopt -o nospace
    return
  fi
  case $before in
    --node|--to|--impersonate|-n) verb=NODE ;;
    --service) verb=SVC ;;
    --conf|--state|--run) COMPREPLY=($(compgen -d -- "$word")); return ;;
  esac
  case $verb in
    NODE) words="$(ha completion nodes 2>/dev/null)" ;;
    SVC) words="$(ha completion services 2>/dev/null)" ;;
    '') words="${namesOf(commands).join(' ')}" ;;
${cases.join('\n')}
  esac
  case $word in
    -*) COMPREPLY=($(compgen -W "$flags" -- "$word")) ;;
    *) COMPREPLY=($(compgen -W "$words" -- "$word")) ;;
  esac
}
complete -F _ha ha
`;
}

export function zshScript(commands: Commands): string {
  const described = commands.map(
    (command) => `    ${quoted(`${command.name}:${command.summary.replaceAll(':', '\\:')}`)}`,
  );
  const cases = commands.map((command) => {
    const pattern = [command.name, ...(command.aliases ?? [])].join('|');
    const specs = command.options.map((name) => `      ${quoted(zshOption(name))}`);
    const operands = zshOperands(commands, command).map((operand) => `      ${quoted(operand)}`);
    return `    ${pattern}) _arguments \\\n${[...specs, ...operands].join(' \\\n')} ;;`;
  });
  return `#compdef ha
# zsh completion for ha; made by: ha completion zsh
_ha_names() { local -a list; list=(\${(f)"$(ha completion $1 2>/dev/null)"}); compadd -a list }
_ha_services() { _ha_names services }
_ha_nodes() { _ha_names nodes }
_ha_keys() { compadd -S '' -- \${(f)"$(ha completion "key:\${(Q)PREFIX}" 2>/dev/null)"} }
_ha() {
  local -a verbs
  verbs=(
${described.join('\n')}
  )
  if (( CURRENT == 2 )); then
    _describe command verbs
    return
  fi
  local verb=$words[2]
  shift words; (( CURRENT-- ))
  case $verb in
${cases.join('\n')}
  esac
}
_ha "$@"
`;
}

function zshOption(name: OptionName): string {
  const spec: {takes: string; value?: string; help: string} = options[name];
  const help = spec.help.replaceAll(/[[\]:]/g, (character) => `\\${character}`);
  const value = spec.value ?? '';
  if (spec.takes === 'nothing') return `--${name}[${help}]`;
  const optional = spec.takes === 'maybe' ? '=-' : '=';
  const repeated = spec.takes === 'values' ? '*' : '';
  return `${repeated}--${name}${optional}[${help}]:${value}:${zshValue(value)}`;
}

function zshValue(value: string): string {
  if (value === 'NODE') return '_ha_nodes';
  if (value === 'SVC') return '_ha_services';
  return value === 'DIR' ? '_files -/' : '';
}

function zshOperands(commands: Commands, command: CommandSpec): readonly string[] {
  if (command.operands.length === 0) return ['*: :'];
  return command.operands.map((operand, index) => {
    if (operand === 'KEY') return `${index + 1}:KEY:_ha_keys`;
    const words = wordsOf(commands, command, operand);
    const how =
      words === null ? (operand === 'SVC' ? '_ha_services' : '_ha_nodes') : `(${words.join(' ')})`;
    return `${index + 1}:${operand}:${how}`;
  });
}

export function fishScript(commands: Commands): string {
  const unseen = `not __fish_seen_subcommand_from ${namesOf(commands).join(' ')}`;
  const verbs = commands.map(
    (command) =>
      `complete -c ha -f -n ${quoted(unseen)} -a ${command.name} -d ${quoted(command.summary)}`,
  );
  const details = commands.flatMap((command) => {
    const seen = [command.name, ...(command.aliases ?? [])].join(' ');
    const when = quoted(`__fish_seen_subcommand_from ${seen}`);
    const words = shellWords(commands, command).replaceAll('$(', '(');
    const operand = words === '' ? [] : [`complete -c ha -f -n ${when} -a ${quoted(words)}`];
    return [...operand, ...command.options.map((name) => fishOption(name, when))];
  });
  const keyed = '__fish_seen_subcommand_from config; and __fish_seen_subcommand_from get set unset';
  const offer = '(ha completion key:(commandline -ct) 2>/dev/null)';
  const afterService = 'test (count (commandline -opc)) -gt 3';
  details.push(`complete -c ha -f -n '${keyed}; and ${afterService}' -a '${offer}'`);
  const lines = ['# fish completion for ha; made by: ha completion fish', ...verbs, ...details];
  return `${lines.join('\n')}\n`;
}

function fishOption(name: OptionName, when: string): string {
  const spec: {takes: string; short?: string; help: string} = options[name];
  const short = spec.short === undefined ? '' : ` -s ${spec.short}`;
  const value = spec.takes.startsWith('value') ? ' -r' : '';
  return `complete -c ha -n ${when} -l ${name}${short}${value} -d ${quoted(spec.help)}`;
}

/**
 * Translates the actions of OpenSVC's `svcmgr` to our commands. It accepts the spellings of OpenSVC
 * 1 and 2: `print config` and `print_config`, `--param KEY --value VALUE` and `--kw`.
 */

/**
 * Maps each OpenSVC action to the `ha` arguments that come before the service name. For example,
 * `print config` becomes `ha config print SVC`.
 */
const verbs: Readonly<Record<string, readonly [command: string, ...words: string[]]>> = {
  'print status': ['status'],
  'status': ['status'],
  'print config': ['config', 'print'],
  'edit config': ['config', 'edit'],
  'validate config': ['config', 'validate'],
  'print schedule': ['schedule'],
  'create': ['config', 'create'],
  'get': ['config', 'get'],
  'set': ['config', 'set'],
  'unset': ['config', 'unset'],
  'start': ['start'],
  'stop': ['stop'],
  'restart': ['restart'],
  'switch': ['switch'],
  'relocate': ['switch'],
  'takeover': ['takeover'],
  'run': ['run'],
  'freeze': ['freeze'],
  'thaw': ['unfreeze'],
  'unfreeze': ['unfreeze'],
  'clear': ['clear'],
};

export const opensvcVerbs: readonly string[] = Object.keys(verbs);
/** The words that begin a two-word action, such as `print config`. */
const firstWords = new Set(['print', 'edit', 'validate']);

interface OwnLine {
  readonly command: string;
  readonly args: readonly string[];
}

/** Translates a command line for one service. Returns null if its action is not in `verbs`. */
export function ownLine(service: string, args: readonly string[]): OwnLine | null {
  const at = args.findIndex((word) => !word.startsWith('-'));
  const first = args[at] ?? '';
  const count = firstWords.has(first) ? 2 : 1;
  const verb = [first.replace('_', ' '), ...args.slice(at + 1, at + count)].join(' ');
  if (!Object.hasOwn(verbs, verb)) return null;
  const [command, ...words] = verbs[verb]!;
  const rest = args.toSpliced(at, count);
  if (command === 'config') return {command, args: [...words, service, ...withKeys(rest)]};
  return {command, args: [...words, service, ...(command === 'run' ? withTask(rest) : rest)]};
}

/** Replaces `--param KEY --value VALUE` by `--kw KEY=VALUE`. */
function withKeys(args: readonly string[]): readonly string[] {
  const [key, others] = taken(args, '--param');
  const [value, rest] = taken(others, '--value');
  if (key === null) return args;
  return [...rest, `--kw=${value === null ? key : `${key}=${value}`}`];
}

/** Replaces `--rid task#1` by the operand `task#1`. */
function withTask(args: readonly string[]): readonly string[] {
  const [task, rest] = taken(args, '--rid');
  return task === null ? args : [task, ...rest];
}

/**
 * Returns the value of an option, and the command line without this option. If the option is
 * missing, returns null and the unchanged command line.
 */
function taken(args: readonly string[], name: string): [string | null, readonly string[]] {
  const at = args.findIndex((word) => word === name || word.startsWith(`${name}=`));
  const word = args[at];
  if (word === undefined) return [null, args];
  if (word !== name) return [word.slice(name.length + 1), args.toSpliced(at, 1)];
  return [args[at + 1] ?? null, args.toSpliced(at, 2)];
}

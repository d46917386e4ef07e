/**
 * Programs that only tell another manager what to run, such as `docker run`. The work goes on when
 * such a client is killed.
 */

export interface Client {
  /** For messages: `docker run`. */
  readonly name: string;
  /** True if it passes SIGTERM on, and then exits only when the work has ended. */
  readonly relays: boolean;
}

const engineVerbs = /^(?:run|up|start|attach|exec|wait)$/;

/** For each program, the arguments of which one makes it a client. Null if it needs none. */
const programs: Readonly<Record<string, RegExp | null>> = {
  'docker': engineVerbs,
  'docker-compose': engineVerbs,
  'podman': engineVerbs,
  'podman-remote': engineVerbs,
  'podman-compose': engineVerbs,
  'nerdctl': engineVerbs,
  'ctr': engineVerbs,
  'kubectl': engineVerbs,
  'oc': engineVerbs,
  'lxc': /^(?:start|launch|exec|console)$/,
  'incus': /^(?:start|launch|exec|console)$/,
  'virsh': /^(?:start|create|console)$/,
  'machinectl': /^shell$/,
  'systemctl': /^--wait$/,
  'systemd-run': null,
  'lxc-start': null,
  'lxc-execute': null,
  'lxc-attach': null,
  'ssh': null,
};

/** With these arguments the process does the work itself, as a tunnel does. */
const ownWork: Readonly<Record<string, RegExp>> = {
  'ssh': /^-[46ACfgknqTvx]*[NW]/,
  'systemd-run': /^--scope$/,
};

const relaying = /^(?:(?:docker|podman|nerdctl)\S* (?:run|up|start|attach)|lxc-(?:start|execute))$/;
const noRelay = /^(?:-[it]*d[it]*|--detach|--daemon|--sig-proxy=false)$/;
/** With a terminal, docker itself ends at SIGTERM. */
const terminal = /^(?:-i?ti?|--tty)$/;

const interpreters = /^(?:(?:ba|da|k|z|a)?sh|python[\d.]*|perl)$/;
const launchers = /^(?:env|exec|sudo|doas|su|runuser|nice|nohup|chroot|timeout|flock)$/;

const nameOf = (word = ''): string => word.slice(word.lastIndexOf('/') + 1);

/** True if the program runs the command that it is given. */
export function isWrapper(program = ''): boolean {
  return interpreters.test(nameOf(program)) || launchers.test(nameOf(program));
}

/** True if the arguments of a process with this name are worth reading. */
export function mayBeClient(name: string): boolean {
  return Object.hasOwn(programs, name) || interpreters.test(name);
}

/** Judges the words of one process. A script has its interpreter before them. */
export function clientOf(words: readonly string[]): Client | null {
  const [first, ...rest] = interpreters.test(nameOf(words[0])) ? words.slice(1) : words;
  const program = nameOf(first);
  if (!Object.hasOwn(programs, program)) return null;
  const has = (pattern?: RegExp): boolean => rest.some((word) => pattern?.test(word) === true);
  const verb = programs[program] === null ? '' : rest.find((one) => programs[program]!.test(one));
  if (verb === undefined || has(ownWork[program])) return null;
  const name = `${program} ${verb}`.trim();
  return {name, relays: relaying.test(name) && !has(noRelay) && !has(terminal)};
}

/** Judges a configured command, also behind wrappers. Of several in a shell, the last counts. */
export function clientInCommand(argv: readonly string[]): Client | null {
  if (!isWrapper(argv[0])) return clientOf(argv);
  const commands = argv.join(' ').split(/;|&&/);
  const words = commands.findLast((one) => one.trim() !== '')!.split(/[\s'"]+/);
  // After an option a name is its value, as in `rsync -e ssh`.
  const isValue = (at: number): boolean => /^(?:-[eug]|--\w+)$/.test(words[at - 1] ?? '');
  const found = words.map((_, at) => (isValue(at) ? null : clientOf(words.slice(at))));
  return found.find((one) => one !== null) ?? null;
}

/**
 * The codes of all findings about the configuration. The codes never change, because scripts use
 * them. docs/reference/errors.md is made from this table. If a finding has no hint of its own, it
 * shows the remedy of its code.
 */

import {agentCodes} from './agent-codes.ts';
import {error, note, warning, type CodeEntry} from './code-entry.ts';
import {safetyCodes} from './safety-codes.ts';

const fileCodes = {
  HA_CONF_EMPTY: error(
    'The directory holds neither cluster.conf nor OpenHA\'s file "nodes".',
    'Run "ha init --nodes node1,node2", or name another directory with --conf.',
  ),
  HA_CONF_DIRECTORY_WRITABLE: error(
    'Other users can write to the configuration directory, so they could run commands with the ' +
      "daemon's privileges.",
    'Run "chmod o-w" with the path of the directory.',
  ),
  HA_CONF_FILE_WRITABLE: error(
    'Another user can change a file that the daemon uses, or one of its parent directories.',
    'Run the command that the finding shows. Then check whether anyone has altered the file.',
  ),
  HA_CONF_FILE_UNREADABLE: error(
    'A configuration file cannot be read.',
    'The path must be a regular file that the daemon can read.',
  ),
  HA_CONF_FILE_TOO_LARGE: error(
    'A configuration file is too large.',
    'Check that this is really a configuration file, and not a log or other data.',
  ),
  HA_CONF_NOT_UTF8: error(
    'A line has a byte that is not UTF-8 outside a comment.',
    'Convert the file to UTF-8, for example with "iconv -f latin1 -t utf8 FILE".',
  ),
  HA_CONF_LINE_TOO_LONG: error(
    'A line is too long.',
    'Split the line, and indent its second part.',
  ),
  HA_CONF_BAD_CHARACTER: error(
    'A line contains a control character.',
    'Remove the character. You can keep tabs and spaces.',
  ),
  HA_CONF_SYNTAX: error(
    'A line is not a section header, a "key = value" pair or a comment.',
    'Write "key = value", "[section]" or "# comment".',
  ),
  HA_CONF_DUPLICATE_SECTION: error(
    'A section appears twice in a file.',
    'Keep one of the sections.',
  ),
  HA_CONF_DUPLICATE_KEY: error('A key appears twice in a section.', 'Keep one of the keys.'),
  HA_CONF_IGNORED_LINE: error(
    'A key or a resource would have no effect, because its line is indented or its section is ' +
      'mistyped.',
    'Write the line as the message shows it.',
  ),
  HA_CONF_UNKNOWN_SECTION: warning(
    'The name of a section is unknown. The section has no effect.',
    'Correct the name or remove the section.',
  ),
  HA_CONF_UNKNOWN_KEY: warning(
    'The name of a key is unknown. The key has no effect.',
    'Correct the name or remove the key.',
  ),
  HA_CONF_NOT_SCOPABLE: warning(
    'This key must be the same on all nodes. A per-node value is ignored.',
    'Write the key without "@".',
  ),
  HA_CONF_NOT_USED: note('This version does not use the key or section.', 'No action is needed.'),
  HA_CONF_NOT_SUPPORTED: error(
    'This version does not support the key.',
    'Remove the key. If you need its function, use a script instead.',
  ),
  HA_CONF_BAD_VALUE: error('A value has the wrong type for its key.', 'Correct it.'),
  HA_CONF_OUT_OF_RANGE: error('A value is too small or too large for its key.', 'Correct it.'),
  HA_CONF_INTERVAL_NOT_POSITIVE: error(
    'An interval is zero or negative.',
    'Write a positive duration, such as "1s".',
  ),
  HA_CONF_MISSING_KEY: error('A required key is missing.', 'Add the key.'),
  HA_CONF_REFERENCE: error(
    'This key does not allow a {reference}, or the reference names something that does not exist.',
    'Correct the name, or replace the reference with a literal value.',
  ),
  HA_CONF_CIRCULAR: error(
    'A value refers to itself, directly or through other values.',
    'Remove one of the references that form the loop.',
  ),
  HA_CONF_EXPRESSION: error(
    'An expression in $() cannot be evaluated.',
    'Use only numbers, references, quoted text and the operators listed in docs/configuration.md.',
  ),
  HA_CONF_VALUE_TOO_LONG: error(
    'A value becomes too long when the references in it are expanded.',
    'Shorten the value, or move the commands into a script and set the key to its path.',
  ),
  HA_CONF_SHELL: error(
    'A command uses shell syntax, but ha runs commands without a shell.',
    'Put the command into a script, or write: /bin/sh -c "COMMAND".',
  ),
  HA_CONF_ONLY_TASKS: note(
    'A service has tasks, but no resource to start. ha runs the tasks on one node only, ' +
      'while OpenSVC allows them on every node.',
    'To run the tasks on every node, define one service per node.',
  ),
  HA_CONF_IDLE_SECTION: warning(
    'An [app#N] without "start" starts nothing, and a [sync#N] without "target" copies nothing. ' +
      'As in OpenSVC, this is allowed.',
    'Add the key, or remove the section.',
  ),
  HA_CONF_IN_SHELL: note(
    'The command of an application or a task combines several programs, so it runs in /bin/sh.',
    'No action is needed. Note that "ha check" does not check the programs in this command.',
  ),
  HA_CONF_VALUE_REPLACED: warning(
    'ha cannot use this OpenSVC setting as written, and uses a substitute value.',
    'Set the intended value explicitly.',
  ),
  HA_CONF_COMMENT: warning(
    'A command might not run as intended: the text after " ;" is ignored as a comment, ' +
      'or several lines are joined into one command.',
    'If the text after ";" is a comment, use "#" instead. If it is a second command, put both ' +
      'commands into a script.',
  ),
  HA_CONF_RELATIVE_PATH: error(
    'A path is not absolute.',
    'Write the full path, beginning with "/".',
  ),
  HA_CONF_TOO_MANY: error('A limit is exceeded.', 'Reduce the number of entries.'),
  HA_CONF_NO_SUCH_KEY: error(
    'The file does not contain this key.',
    'Look at the file with "ha config print SVC".',
  ),
  HA_CONF_MORE_FINDINGS: note(
    'There are more findings than are shown.',
    'Correct the findings that are shown, then check again.',
  ),
} as const satisfies Record<string, CodeEntry>;

const nodeCodes = {
  HA_CONF_BAD_NAME: error(
    'A cluster, node or service has an invalid name.',
    'Use 1 to 64 letters, digits, ".", "_" or "-". Begin with a letter or digit.',
  ),
  HA_CONF_NO_NODES: error('No nodes are configured.', 'Write "nodes = node1 node2" in [cluster].'),
  HA_CONF_ALL_NODES: warning(
    'A service has no list of nodes, so it can run on any node of the cluster.',
    'Set "nodes" in the [DEFAULT] section of the service file.',
  ),
  HA_CONF_UNKNOWN_NODE: error(
    'The named node is not a member of the cluster.',
    'Correct the name, or add it to the nodes of the cluster.',
  ),
  HA_CONF_DUPLICATE_NODE: error('A list names a node twice.', 'Name it once.'),
  HA_CONF_NODES_DIFFER: error(
    'cluster.conf and OpenHA\'s file "nodes" list different nodes.',
    'Write the same nodes into both files, or remove "nodes" from [cluster].',
  ),
  HA_CONF_NOT_MEMBER: error(
    'This node is not in the list of nodes.',
    'Add this node to the list. If it is listed under another name, ' +
      'start the daemon with --nodename NAME.',
  ),
  HA_CONF_SINGLE_NODE: warning(
    'The cluster has only one node, so no takeover is possible.',
    'Add a second node.',
  ),
  HA_CONF_NAME_COLLISION: error(
    'Two names have the same 32-bit hash, so heartbeats cannot tell them apart.',
    'Change one of the two names.',
  ),
} as const satisfies Record<string, CodeEntry>;

const openhaCodes = {
  HA_CONF_NODES_LINE: error(
    'A line of the nodes file is not a single node name.',
    'Write one node name per line, as "uname -n" prints it.',
  ),
  HA_CONF_MONITOR_LINE: error(
    'A line of the file "monitor" has an unknown format.',
    'Write "NODE net IFACE GROUP PORT TIMEOUT", "NODE unicast IFACE ADDR PORT TIMEOUT", ' +
      '"NODE dio DEVICE BLOCK TIMEOUT" or "NODE disk DEVICE BLOCK TIMEOUT".',
  ),
  HA_CONF_SERVICES_LINE: error(
    'A line of the services file does not have five fields.',
    'Write "NAME SCRIPT PRIMARY SECONDARY CHECK_SCRIPT", separated by tabs.',
  ),
  HA_CONF_NO_SUCH_LINE: error(
    'The line to remove does not exist.',
    'Use the OpenHA commands to list the lines: "service -s" for services, "hb -s" for heartbeats.',
  ),
  HA_CONF_NO_CHECK_SCRIPT: warning(
    'A line of the services file does not name a check script.',
    'Write /bin/true as its fifth field.',
  ),
} as const satisfies Record<string, CodeEntry>;

const mediaCodes = {
  HA_CONF_NO_LINK: error(
    'No heartbeat link is configured, so the nodes cannot see each other.',
    'Add an [hb#1] section to cluster.conf, or add heartbeat lines to OpenHA\'s file "monitor".',
  ),
  HA_CONF_SINGLE_LINK: warning(
    'There is only one heartbeat link. If it fails, the other node appears to be dead.',
    'Add a second heartbeat over another network, or over a shared disk.',
  ),
  HA_CONF_LINK_INCOMPLETE: error(
    'A heartbeat is not configured for all nodes, so it works in one direction only.',
    'Add a line for each missing node.',
  ),
  HA_CONF_LINK_UNEVEN: warning(
    "In OpenHA's monitor file, the nodes use different interface names for the same heartbeat.",
    'No action is needed. Each node sends and receives on the interface configured for that node.',
  ),
  HA_CONF_DUPLICATE_ENDPOINT: error(
    'Two heartbeats use the same port and the same address or multicast group.',
    'Give one of the heartbeats another group or port.',
  ),
  HA_CONF_SHARED_ENDPOINT: warning(
    'Two nodes send heartbeats to the same group and port.',
    'No action is needed. Unlike OpenHA, ha can tell which node sent a packet.',
  ),
  HA_CONF_INTERFACE_MISSING: warning(
    'The interface of a heartbeat link is missing or has no IPv4 address, so the link stays ' +
      'down.',
    'Correct the name, connect the interface, or write an IPv6 group.',
  ),
  HA_CONF_SLOT_OVERLAP: error(
    'Two slots (the blocks that a node writes on a heartbeat disk) overlap, so the nodes would ' +
      "overwrite each other's data.",
    'Move one of the slots.',
  ),
  HA_CONF_SLOT_UNALIGNED: error(
    "A node's area (slot) on a heartbeat disk is not aligned to the logical block size.",
    'Make the start and the size of the slot multiples of the logical block size.',
  ),
  HA_CONF_SLOT_BEYOND_END: error(
    "A node's area (slot) on a heartbeat disk extends past the end of the disk.",
    'Configure a lower start block for the slot, or use a larger device.',
  ),
  HA_CONF_DEVICE_MISSING: warning(
    'This host cannot open the device of a disk heartbeat, so that link stays down.',
    'Correct the path, or connect the device.',
  ),
} as const satisfies Record<string, CodeEntry>;

const secretCodes = {
  HA_CONF_SECRET_MISSING: error(
    'There is no secret.key, so heartbeats cannot be signed.',
    'Run "ha init" on one node and copy secret.key to the others.',
  ),
  HA_CONF_SECRET_READABLE: error(
    'Other users can read secret.key. With this key they could move services.',
    'Run "chmod 600 secret.key". If somebody may have read the key, make a new one.',
  ),
  HA_CONF_SECRET_SHORT: error(
    'secret.key is too short to hold a 256-bit key.',
    'Move secret.key away, run "ha init", and copy the new file to the other nodes.',
  ),
  HA_CONF_SECRET_LINK: error(
    'secret.key is not a regular file. It might be a symbolic link.',
    'Replace secret.key with a regular file.',
  ),
  HA_CONF_SECRET_SAMPLE: error(
    'The key in secret.key can be guessed: it is a published example, or is not random.',
    'Move secret.key away, run "ha init", and copy the new file to the other nodes.',
  ),
  HA_CONF_SECRET_FORMAT: error(
    'secret.key is malformed. It must have one or two lines, each with a key id and 64 hex digits.',
    'Copy secret.key again from another node. Or move the malformed file away and run "ha init".',
  ),
} as const satisfies Record<string, CodeEntry>;

const serviceCodes = {
  HA_CONF_DUPLICATE_SERVICE: error(
    'A service is defined twice.',
    'Define the service only once: in OpenHA\'s file "services", or in a file of its own.',
  ),
  HA_CONF_UNKNOWN_SERVICE: warning(
    'A section [service#NAME] names a service that is not listed in OpenHA\'s file "services".',
    'Correct the name. If the service has a file NAME.conf, move the settings into that file.',
  ),
  HA_CONF_OTHER_NODE: warning(
    'The settings of a resource are valid on this node, but would be invalid on another node.',
    'Correct the file before you copy it. Otherwise the other node will reject the whole ' +
      'configuration.',
  ),
  HA_CONF_NO_RESOURCE: error(
    'A service has nothing to start.',
    'Add an [app#1] section, or put start scripts such as S10web into the directory SERVICE.d.',
  ),
  HA_CONF_RESOURCE_UNSUPPORTED: error(
    'This version does not support this type of resource.',
    'Remove the section. If you need its function, use a script in [app#N] instead.',
  ),
  HA_CONF_NO_START: error(
    'A resource has neither a start nor a stop command.',
    'Write script = PATH and start = true, or start = COMMAND.',
  ),
  HA_CONF_PARENTS_DOWN: note(
    'A service has a parent, but does not specify what happens when the parent fails or moves.',
    'Write parents_down = stop or parents_down = keep in [DEFAULT].',
  ),
  HA_CONF_NO_CHECK: note(
    'A resource has no status check, so ha notices only that its processes are gone or stopped.',
    'Write check = true, or check = COMMAND, or add a check script such as C10web to SERVICE.d.',
  ),
  HA_CONF_HANG_UNSEEN: note(
    'A hung program is never restarted, because its check only connects.',
    'Add check_send or check_expect, or accept this with timeout_fails = no.',
  ),
  HA_CONF_LAUNCHERS_TWICE: error(
    'Two resources of a service would both run the scripts in SERVICE.d.',
    'Keep one of the resources.',
  ),
  HA_CONF_REQUIRES: error(
    'The start condition of a resource can never be met.',
    'Correct the name of the resource, or the start order.',
  ),
  HA_CONF_IPDEV_MISSING: warning(
    'The interface named for a service address does not exist on this host.',
    'Set "ipdev" to an existing interface. If the name differs between nodes, set ipdev@NODE.',
  ),
  HA_CONF_ENGINE: note(
    'A container section does not say which engine to use. Each node uses podman if podman ' +
      'is installed there, and docker otherwise.',
    'Write type = podman or type = docker, so that all nodes use the same engine.',
  ),
  HA_CONF_CONTAINER_NAME: error(
    'Two containers of a service have the same name.',
    'Give each container its own name.',
  ),
  HA_CONF_NO_NETWORK: warning(
    'A container has no network, although it publishes ports or had a network in OpenSVC.',
    'Write netns = bridge.',
  ),
  HA_CONF_VOLUME: warning(
    "Nothing carries a volume's data to the other nodes, so they are not ready for the service.",
    "Mount one of the service's file systems on that directory, or copy the directory with " +
      '[sync#N]. For scratch data, write shared = no.',
  ),
  HA_CONF_STANDBY: error(
    'standby = yes runs a resource on all nodes. The resource must be safe to run that way, ' +
      'and the service must also have a non-standby resource.',
    'Remove "standby" from this section, or add a resource that is not a standby resource.',
  ),
  HA_CONF_ENCAP: error(
    '"encap" is set, but the resource cannot run in a container, or the container is unknown.',
    'Remove "encap" from the resource\'s section, or set it to a container of the service.',
  ),
  HA_CONF_STOP_ORDER: warning(
    'The numbers in "stop" give a stop order that is not the reverse of the start order.',
    'Resources always stop in the reverse order of their start. Change the numbers in "stop" ' +
      'accordingly.',
  ),
  HA_CONF_PRKEY_TWICE: error(
    'Two nodes have the same key for SCSI reservations.',
    'Set a different key for each node, such as prkey@NODE = 0x1234abcd.',
  ),
  HA_CONF_PRKEY_SHARED: warning(
    'prkey is ignored, because it would give all nodes the same SCSI reservation key. ' +
      'Instead, ha computes a key for each node.',
    'Remove prkey. To choose the keys yourself, set a different prkey@NODE for each node.',
  ),
  HA_CONF_SCRIPT_MISSING: warning(
    'A configured script is missing on this host.',
    'Install the script, unless it is on a file system that the service mounts.',
  ),
  HA_CONF_VALUE_MISSING: warning(
    'A resource reads an environment variable from a file that is missing on this host, so the ' +
      'resource cannot start.',
    'Write the value into the file, without a trailing newline. A secret file needs mode 0600.',
  ),
  HA_CONF_VALUE_UNFIT: warning(
    'A resource cannot start, because ha cannot use the file that holds the value of an ' +
      'environment variable.',
    'Correct the file. If somebody may have read a secret, change the secret.',
  ),
  HA_CONF_PROGRAM_MISSING: warning(
    'A program that a resource needs is missing on this host, or can be changed by other users.',
    'Install the program, or correct its owner and permissions. The page of each ' +
      'resource type in docs/reference/types lists the programs that it needs.',
  ),
  HA_CONF_SCRIPT_NOT_EXECUTABLE: warning(
    'A script is not executable.',
    'Run "chmod +x" with the path of the script.',
  ),
  HA_CONF_SCRIPT_UNFIT: warning(
    'A script cannot run because of a problem with its #! line, its interpreter or the file ' +
      'system that it is on.',
    'Correct the reported fault. Until then the resource cannot be started or stopped.',
  ),
  HA_CONF_LAUNCHER_NAME: warning(
    'A script in SERVICE.d is skipped, because it has an invalid name or looks like a backup.',
    'Remove the script, or give it a name such as S10web.',
  ),
  HA_CONF_RUN_AS: warning(
    'A command cannot run with the configured user, working directory or resource limits.',
    'Correct "user", "group", "cwd" or the resource limits. If "cwd" is missing only because ' +
      'the service has not mounted it yet, ignore this warning.',
  ),
  HA_CONF_SCRIPT_WRITABLE: error(
    'Another user can change a script, or one of its parent directories.',
    'Run "chmod o-w" with the path of the script or directory.',
  ),
} as const satisfies Record<string, CodeEntry>;

const fenceCodes = {
  HA_CONF_FENCE_METHOD: error(
    'A [fence#NODE] section needs either an agent or a command.',
    'Either set "agent" and the agent\'s parameters, or set "command" and "status".',
  ),
  HA_CONF_FENCE_NO_STATUS: error(
    'A fence section sets "command" but not "status", so ha cannot verify that the node is off.',
    'Set "status" to a command that exits with 2 if the node is off, and with 0 if it is on.',
  ),
  HA_CONF_FENCE_UNVERIFIED: warning(
    'ha trusts the exit code of a fence command without checking the power. If the command ' +
      'wrongly reports success, a service can run on two nodes.',
    'If possible, set "status" and remove "verify".',
  ),
  HA_CONF_FENCE_UNFIT: warning(
    'This fence agent does not control the power, so it cannot prove that a node is off. ha ' +
      'ignores the section that uses this agent.',
    'Use an agent that can power the node off. To protect disks, write type = scsireserv in ' +
      'a [disk#N] section of the service.',
  ),
  HA_CONF_FENCE_TIMEOUT: warning(
    'The fence agent can take longer than "timeout" allows, so fencing might fail.',
    'Increase the timeout, or remove the key "timeout".',
  ),
  HA_CONF_FENCE_PROGRAM: warning(
    'The fence agent or fence command cannot run on this host, so this fence level will fail.',
    'Install the package fence-agents-NAME (Debian 12: fence-agents), or correct the path.',
  ),
  HA_CONF_FENCE_PARAMETER: warning(
    'A section [fence#NODE] has a key that neither ha nor the fence agent knows.',
    'Correct the key name. To list the keys of the agent, run the agent with "-o metadata".',
  ),
  HA_CONF_FENCE_PASSWORD_MISSING: warning(
    'This host does not have the password file, so this fence level will fail.',
    'Write the password into this file, as its only line, with mode 0600.',
  ),
  HA_CONF_FENCE_SECRET_READABLE: error(
    'Other users can read the password of a fence device.',
    'Run "chmod 600" with the path of the file. If somebody may have read the file, change ' +
      'the password.',
  ),
  HA_CONF_FENCE_STANDBY: warning(
    'A node cannot be fenced. If it fails while it runs the synchronous standby, commits ' +
      'on the primary block until it returns or is confirmed to be powered off.',
    'Add a [fence#NODE] section for each node of the service. Alternatively, add a ' +
      'heartbeat disk or a witness to the cluster.',
  ),
  HA_CONF_FENCE_PARTIAL: warning(
    'Some nodes have no fence device, so fencing cannot prove that they are off.',
    'Add a [fence#NODE] section for each node.',
  ),
} as const satisfies Record<string, CodeEntry>;

const arrayCodes = {
  HA_CONF_ARRAY_HOST_KEY: warning(
    'The host key of an array is not known, so ha sends no commands to the array.',
    'Run "ha array check NAME", and compare the fingerprint with the one on the array console.',
  ),
  HA_CONF_ARRAY_FILE: warning(
    'This host cannot read the private key or password file for an array.',
    'Install the key or password file with mode 0600.',
  ),
  HA_CONF_ARRAY_SECRET: error(
    'Other users can read the private key or password file for an array.',
    'Run "chmod 600" with the path of the file. If somebody may have read the file, change ' +
      'the key or password.',
  ),
  HA_CONF_ARRAY_UNKNOWN: error(
    'A resource names an array that is not in cluster.conf.',
    'Add an [array#NAME] section, or correct the name.',
  ),
  HA_CONF_ARRAY_ALONE: error(
    'All nodes of a service use the same array, but replication needs a second array.',
    'Set "array" and "rcg" for each node, such as array@node2 = NAME.',
  ),
  HA_CONF_ARRAY_PROGRAM: warning(
    "This host cannot run a storage array's command-line client.",
    'Install the client, or correct the key "cli".',
  ),
} as const satisfies Record<string, CodeEntry>;

export const configCodes = {
  ...fileCodes,
  ...nodeCodes,
  ...openhaCodes,
  ...mediaCodes,
  ...secretCodes,
  ...serviceCodes,
  ...agentCodes,
  ...safetyCodes,
  ...fenceCodes,
  ...arrayCodes,
} as const satisfies Record<string, CodeEntry>;

export type ConfigCode = keyof typeof configCodes;

/**
 * Size limits for the configuration files, so that a huge file can not slow down the daemon. A file
 * that exceeds a limit is reported.
 */

import {limits} from '../../base/common/limit-table.ts';

/** The maximum file size, bytes. A `services` file with 1,024 long lines is about 200 KB. */
export const fileBytesMax = limits.files.fileBytes.most;
/**
 * The maximum line length, in characters. This is less than the longest path that Linux allows
 * (4,096), but enough for real paths.
 */
export const lineCharsMax = limits.files.lineChars.most;
/** The maximum length of a value, after continuation lines are joined and references replaced. */
export const valueCharsMax = limits.files.valueChars.most;
/** The maximum number of lines in a file. */
export const linesMax = limits.files.lines.most;
/** The maximum number of sections in a file. */
export const sectionsMax = limits.files.sections.most;
/** The maximum number of resources in a service. */
export const resourcesMax = limits.service.resources.most;
/** The maximum number of launchers in a `SERVICE.d` folder. */
export const launchersMax = limits.service.launchers.most;
/** The maximum number of files and folders that are read from the configuration directory. */
export const directoryEntriesMax = limits.files.entries.most;
/** The maximum number of fence devices for one node. They are tried one after the other. */
export const fenceLevelsMax = limits.cluster.fenceLevels.most;
/** The maximum number of words in a command line. */
export const wordsMax = limits.files.words.most;
/**
 * The maximum number of reported findings per severity. If there are more, a final message says how
 * many were left out.
 */
export const findingsMax = limits.files.findings.most;
/**
 * The maximum size of a slot, in blocks of 512 bytes. A slot is the part of a heartbeat disk that
 * one node writes. One block holds the heartbeat, and 63 hold the states of services.
 */
export const slotBlocksMax = limits.cluster.slotBlocks.most;
/**
 * The highest block number at which a node's slot may begin on a heartbeat disk. The limit keeps
 * the number small enough for a heartbeat message, and the byte offset small enough for 64 bits.
 */
export const slotBlockMax = limits.cluster.slot.most;
/** The minimum size of `secret.key` in bytes. A key of 256 bits takes 64 hexadecimal digits. */
export const secretBytesMin = 64;

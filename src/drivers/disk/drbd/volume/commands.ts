/** Runs the programs that set a volume up, and turns their failures into exceptions. */

import type {OutcomeCode} from '../../../../failover/outcome-codes.ts';
import {runQuery, runStep, type Act} from '../../../kit.ts';
import type {Volume} from '../type.ts';

export type VolumeAct = Act<Volume>;

/** An expected reason why a volume cannot be set up. Its message is meant for the operator. */
export class VolumeFault extends Error {
  readonly code: OutcomeCode;

  constructor(code: OutcomeCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** A `catch` handler that returns faults and errors of system calls. Any other error is a bug. */
export function asVolumeFault(error: unknown): VolumeFault {
  if (error instanceof VolumeFault) return error;
  if (error instanceof Error && 'syscall' in error)
    return new VolumeFault('unreadable', error.message);
  throw error;
}

/** Runs a program without logging it, and returns its output. */
export async function query(act: VolumeAct, ...argv: readonly string[]): Promise<string> {
  const result = await runQuery(act, argv);
  if (typeof result === 'string') throw new VolumeFault('unreadable', result);
  return result.stdout.trim();
}

/** Runs a program that changes something, which is logged. */
export async function change(act: VolumeAct, ...argv: readonly string[]): Promise<void> {
  const {kind, code = 'exited', detail} = await runStep(act, 'start', argv);
  if (kind !== 'done') throw new VolumeFault(code, detail);
}

/** Returns the volume's other node. */
export const peerOf = ({host, context}: VolumeAct) =>
  context.service.nodes.find((node) => node !== host.node)!;

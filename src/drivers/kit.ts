/**
 * What nearly every driver needs. Every daemon loads all of this, so a part of `kit/` that only a
 * few drivers use is imported from its own file.
 */

export * from './kit/act.ts';
export * from './kit/call.ts';
export * from './kit/context.ts';
export * from './kit/outcome.ts';
export * from './kit/verdict.ts';
export * from './kit/ready/answers.ts';
export * from './kit/ready/paths.ts';
export * from './kit/ready/programs.ts';
export * from './kit/ready/provided.ts';
export {formatDuration} from '../base/common/duration.ts';
export type {Readiness} from '../base/common/readiness.ts';
export {commandLine} from '../base/common/shell-word.ts';
export {lastLine, printable, quotedOutput} from '../base/host/output.ts';
export {Deadline} from '../base/os/deadline.ts';
export type {ResourceConfig, ServiceConfig} from '../config/types.ts';
export type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../failover/types.ts';

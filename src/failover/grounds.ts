/**
 * Facts about a start or stop, such as the proof that no other node runs the service. From these
 * facts, a driver decides whether it may force a command, for example the import of a ZFS pool.
 */

import type {ReplicationRecord} from '../replica/record.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ProofClass} from '../base/common/proof.ts';
import type {Roles} from '../replica/roles.ts';

export interface Grounds {
  /**
   * For a start: the proof that permits it (P0 to P4, docs/reference/rules.md). If the proofs for
   * several nodes differ, this is the weakest one. Absent if the start needs no proof, for example
   * when a resource is restarted.
   */
  readonly proof?: ProofClass;
  /**
   * For a start: the nodes that are silent or have shut down, and so can not report that the
   * service is stopped. `proof` says how certain it is that they do not run the service.
   */
  readonly gone?: readonly NodeName[];
  /** For a start: those of `gone` that have reported their shutdown themselves. */
  readonly left?: readonly NodeName[];
  /** For a start: true if an operator has accepted a loss of data with `--force`. */
  readonly forced?: boolean;
  /** For a start: true if a living node may have data that the local copy lacks. */
  readonly behind?: boolean;
  /** For a restart: true if it had better wait than fail, as where no other node could go on. */
  readonly patient?: boolean;
  /** For a probe: true if `record` names no copy. */
  readonly alone?: boolean;
  /** For a probe: true if its programs are to get the processor before other work. */
  readonly urgent?: boolean;
  /** For a probe: true if it is a check of the timetable, which decides no start or stop. */
  readonly regular?: boolean;
  /** For a start, and a probe of the writer: the record by which it may confirm writes. */
  readonly record?: ReplicationRecord;
  /** For a start: true if `record` lists the former primary as a synchronous standby. */
  readonly awaitsFormerPrimary?: boolean;
  /**
   * For a start: true if it only starts standby resources, on a node that does not run the service.
   */
  readonly standby?: boolean;
  /** For a start: true if it brings back an address of a suspension, which no node has taken. */
  readonly resumes?: boolean;
  /** For a start: true if the resource runs, and only what was added since is to be started. */
  readonly onlyNew?: boolean;
  /**
   * For a stop: true if another node writes data that does not reach this node. The copy on this
   * node is then outdated.
   */
  readonly stale?: boolean;
  /**
   * For a stop: true if an earlier step failed to stop its resource, which may still be writing.
   */
  readonly stillRuns?: boolean;
  /** For a stop: true if the program was judged to hang, so that it is killed first. */
  readonly hangs?: boolean;
  /** True if a permit allows an agent to start a crashed primary once more, in order to stop it. */
  readonly mayRecover?: boolean;
  /** For a service with a promotable resource, unless the daemon is absent. */
  readonly roles?: Roles;
}

/** Returns only the fields of `Grounds`, from an object that may have others. */
export function groundsOf(grounds: Grounds): Grounds {
  const {proof, gone = [], forced, behind, alone, standby, onlyNew, stale, stillRuns} = grounds;
  const {left = [], roles, resumes, record} = grounds;
  return {
    ...(proof === undefined ? {} : {proof}),
    ...(gone.length === 0 ? {} : {gone}),
    ...(left.length === 0 ? {} : {left}),
    ...(forced === true ? {forced} : {}),
    ...(grounds.patient === true ? {patient: true} : {}),
    ...(grounds.urgent === true ? {urgent: true} : {}),
    ...(grounds.regular === true ? {regular: true} : {}),
    ...(behind === true ? {behind} : {}),
    ...(alone === true ? {alone} : {}),
    ...(record === undefined ? {} : {record}),
    ...(grounds.awaitsFormerPrimary === true ? {awaitsFormerPrimary: true} : {}),
    ...(standby === true ? {standby} : {}),
    ...(onlyNew === true ? {onlyNew} : {}),
    ...(resumes === true ? {resumes} : {}),
    ...(stale === true ? {stale} : {}),
    ...(stillRuns === true ? {stillRuns} : {}),
    ...(grounds.hangs === true ? {hangs: true} : {}),
    ...(grounds.mayRecover === true ? {mayRecover: true} : {}),
    ...(roles === undefined ? {} : {roles}),
  };
}

/** The result of pausing the connection poolers of a service before a planned stop. */

export interface PauseResult {
  /** Why the stop would still fail clients, so that the operator has to decide. Null if not. */
  readonly obstacle: string | null;
  /** One message for each pooler that could not be paused at all. They never prevent the stop. */
  readonly warnings: readonly string[];
}

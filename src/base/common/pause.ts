/** The result of preparing a database and its connection poolers for a planned stop. */

export interface PauseResult {
  /** Why the stop would still fail clients, so that the operator has to decide. Null if not. */
  readonly obstacle: string | null;
  /** One message for each pooler that could not be paused at all. They never prevent the stop. */
  readonly warnings: readonly string[];
  /**
   * Why the database could not be started on this node again. That prevents a restart, but not a
   * move, which may be the operator's remedy for it.
   */
  readonly unstartable?: string;
}

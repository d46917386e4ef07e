/** Defines the result of a read or write of a store, as its transport reports it. */

export interface StoreAccess {
  readonly action: 'read' | 'write';
  /** When the access began. */
  readonly issuedMs: number;
  /** The error. Null if the access has succeeded. */
  readonly fault: string | null;
  /** The sequence number of the heartbeat that was written. */
  readonly sequence?: number;
  /**
   * Set if, after this write, the slot still holds a request for the long lease that this node's
   * guard process has made on behalf of the daemon.
   */
  readonly isAsked?: true;
  /** The identifier that the store reports for itself, if it has one. */
  readonly identity?: string;
  /** Set if this node's slot no longer held its last confirmed write. */
  readonly isRolledBack?: true;
}

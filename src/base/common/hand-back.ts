/** A node's answer when its copy of a service's data is handed back to the system's own start. */

export interface HandedBack {
  /** `none`: there is no data that ha has used. */
  readonly role: 'primary' | 'standby' | 'none' | 'refused';
  /** What was done, or why not. */
  readonly text: string;
}

/** The ids of the users and groups that have write access. */
export interface ListedWriters {
  readonly users: readonly number[];
  readonly groups: readonly number[];
}

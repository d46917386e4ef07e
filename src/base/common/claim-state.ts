/** How far a node has come in claiming a service address from a provider. */
export type ClaimState =
  /** `none` means that the node does not have the address. */
  | {readonly state: 'none' | 'pending' | 'confirmed'}
  | {readonly state: 'failed'; readonly detail: string};

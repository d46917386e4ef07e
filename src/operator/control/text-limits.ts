/** The limits of the texts that a sender cuts to fit its request. */

/** The maximum length of one line in an `alert-notes` request. */
export const noteCharsMax = 250;
/** The maximum length of `detail` when a node reports a task run to its peers. */
export const runDetailCharsMax = 200;
/**
 * The maximum length of the service name in a `view` request. It deliberately exceeds the longest
 * valid name: a user who types an overlong name gets a specific error, not "invalid request".
 */
export const aboutCharsMax = 200;

/** The loss of data that an operator accepts with a start. */
export const acceptedCharsMax = 1_000;

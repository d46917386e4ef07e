/**
 * The ZFS user property that marks a dataset as a replica. Its value names the service and
 * resource. It is removed when the service starts on the replica.
 */
export const markProperty = 'ha:copy';

/** Marks Swarmdeck's temporary containers and services. */
export const scratchLabel = 'swarmdeck.backup-scratch'

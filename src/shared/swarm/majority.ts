/** The number of managers that Raft needs for a quorum. */
export const majority = (managers: number): number => (managers === 0 ? 0 : Math.floor(managers / 2) + 1)

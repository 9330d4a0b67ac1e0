// Raft decides by majority.

/** How many of so many managers have to answer for anything to be decided. */
export const majority = (managers: number): number => (managers === 0 ? 0 : Math.floor(managers / 2) + 1)

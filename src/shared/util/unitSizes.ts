export const SECOND_MS = 1000
export const MINUTE_MS = 60 * SECOND_MS
export const HOUR_MS = 60 * MINUTE_MS
export const DAY_MS = 24 * HOUR_MS
export const WEEK_MS = 7 * DAY_MS

/** Docker's API gives durations in nanoseconds. */
export const SECOND_NS = 1e9
export const NS_PER_MS = 1e6

export const MIB = 2 ** 20
export const GIB = 2 ** 30

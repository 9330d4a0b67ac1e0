/** Returns the remedy, without a period, if a task's log shows that it ran out of file descriptors. */
export const explainOpenFileLimit = (lines: readonly string[]): string | null =>
  lines.some((line) => /too many open files(?! in system)|\bEMFILE\b/i.test(line))
    ? 'Since Docker 29, a task can open only 1,024 files by default. Raise the service’s limit, as in “ulimits: {nofile: 65536}”'
    : null

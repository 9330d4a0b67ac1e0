/**
 * Maps each template's hash to the hash that deployed stacks recorded for the same files, which also covered
 * the description. Any later edit produces a hash that is not listed here, and counts as an update.
 */
export const DIGEST_ALIASES: ReadonlyMap<string, string> = new Map([
  ['68960381fefec4f8', '7a5de301e58613fa'], // cron-job
])

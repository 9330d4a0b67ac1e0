/**
 * Maps each template's hash to the hash that deployed stacks recorded for the same files, which also covered
 * the description. Any later edit produces a hash that is not listed here, and counts as an update.
 */
export const DIGEST_ALIASES: ReadonlyMap<string, string> = new Map([
  ['3bb66ac76af7474f', '219b7a0c03ddfc21'], // adguard-home
  ['34a06cee8f683151', '7a5de301e58613fa'], // cron-job
  ['cbb02c237e728113', '2b7486d64bbb0369'], // ntfy
  ['700ac15095d0f299', 'bc45708ded99156d'], // registry
  ['480c5b4e39480ca5', 'aaec21199c477d56'], // traefik
])

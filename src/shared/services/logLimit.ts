/** Docker's default log driver keeps everything, until the disk is full. */
export const LOG_LIMIT = { driver: 'json-file', options: { 'max-size': '10m', 'max-file': '3' } } as const

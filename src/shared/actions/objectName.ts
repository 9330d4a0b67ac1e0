// Helpers for secret, config and network actions.
import { z } from 'zod'

/** SwarmKit's rules for the names of secrets, configs and networks. */
export const objectName = z
  .string()
  .trim()
  .min(1, 'Enter a name.')
  .max(64, 'Use at most 64 characters.')
  .regex(
    /^[A-Za-z0-9]+(?:[A-Za-z0-9-_.]*[A-Za-z0-9])?$/,
    'Use only letters, digits, hyphens, underscores and periods. Start and end with a letter or digit.',
  )

/** Repeats the flag for each entry, as in `--label a=1 --label b=2`. */
export const keyValueFlags = (flag: string, map: Readonly<Record<string, string>>): string[] =>
  Object.entries(map).flatMap(([key, value]) => [flag, value === '' ? key : `${key}=${value}`])

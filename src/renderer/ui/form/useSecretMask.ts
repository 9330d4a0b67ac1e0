import { useMemo } from 'react'
import { alphabets, randomText } from '#shared/util/randomText.ts'

/** Returns a placeholder that changes with the secret. Pass it in `masked` if the preview depends on the secret. */
export const useSecretMask = (secret: string): string =>
  useMemo(() => (secret === '' ? '' : randomText(alphabets.hex, 16)), [secret])

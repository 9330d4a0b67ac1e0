import { formatList } from '../../core/actions/consequence.ts'

/** Describes a volume that a failed or stopped operation created and then could not remove. */
export const describeLeftoverVolume = (volume: string, hostnames: readonly string[]): string =>
  `The new volume ${volume} could not be removed from ${formatList(hostnames)}; remove any container that "docker ps -a --filter volume=${volume}" lists there, then run "docker volume rm ${volume}"`

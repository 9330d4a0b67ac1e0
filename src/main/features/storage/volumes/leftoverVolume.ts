import { formatList } from '#core/actions/previewText.ts'

/** Describes a volume that a failed or stopped operation created and then could not remove. */
export const describeLeftoverVolume = (volume: string, hostnames: readonly string[]): string =>
  `The new volume ${volume} could not be removed from ${formatList(hostnames)}. To remove it yourself, log in to each of these nodes, delete the containers listed by "docker ps -a --filter volume=${volume}", then run "docker volume rm ${volume}"`

import { FILE_HELPER_LABEL } from '#core/containers/fileHelpers.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import type { EngineContainer } from './nodeVolumes.ts'

/** Whether the container is neither a task nor one of Swarmdeck's helpers. */
export const isStandalone = (container: EngineContainer): boolean =>
  container.service === null && !isScratch(container) && container.labels?.[FILE_HELPER_LABEL] === undefined

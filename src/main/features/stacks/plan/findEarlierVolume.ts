// A stack prefixes its volumes with its name, so it does not find the data of the Compose project or container that
// it replaces. Unrelated applications share keys such as `data`, so a matching key alone is not evidence.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { findDesiredVolumes, type DesiredVolume } from '../model/desiredVolumes.ts'
import type { NodeInspection, StandaloneVolume } from '../model/inspectNodes.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'
import { CONVERT_HINT } from '../../preflight/index.ts'

export interface EarlierVolumeContext extends Pick<NodeInspection, 'standaloneVolumes'> {
  readonly stack: string
  readonly desired: readonly DesiredService[]
  /** The services of all stacks. */
  readonly allServices?: readonly LiveService[]
  readonly nodes: readonly SwarmNode[]
}

/** Words that do not identify an application. */
const GENERIC_WORD =
  /^(my|new|old|v|prod|production|staging|test|dev|docker|compose|swarm|stack|app|web|server|db|database|pg|postgres|postgresql|mysql|mariadb|mongo|mongodb|redis|data|config|cache|logs?|files|uploads|storage|vol|volume)*$/

const listWords = (name: string): string[] =>
  name
    .toLowerCase()
    .split(/[^a-z]+/)
    .filter((word) => !GENERIC_WORD.test(word))
    .map((word) => word.replace(/^(my|new)(?=.{3})/, ''))

/** For example, `blog`, `myblog` and `blog-2`, but not `acme-blog` and `acme-shop`. */
function areNamesRelated(one: string, other: string): boolean {
  const [fewer = [], more = []] = [listWords(one), listWords(other)].sort((a, b) => a.length - b.length)
  return fewer.length > 0 && fewer.every((word) => more.includes(word))
}

function isSameApplication(
  { key, project, userImages, projectImages }: StandaloneVolume,
  volume: DesiredVolume,
  { stack, desired }: EarlierVolumeContext,
): boolean {
  const isRunBy = (services: readonly DesiredService[]) => (image: string) =>
    services.some((service) =>
      // Compose names a built image after its project and service.
      [imageOf(service.spec), `${project}-${service.key}`, `${project}_${service.key}`].some(
        (each) => parseImage(each).path === parseImage(image).path,
      ),
    )
  const users = desired.filter(({ name }) => volume.services.includes(name))
  if (userImages.length > 0 && !userImages.some(isRunBy(users))) return false
  if (project === undefined) {
    const isOnlyService = userImages.length > 0 && desired.length === 1
    return isOnlyService || listWords(key).length > 0
  }
  return (
    areNamesRelated(project, stack) ||
    areNamesRelated(project, key) ||
    (projectImages.length > 0 && projectImages.every(isRunBy(desired)))
  )
}

/** @param volume a volume that the deploy creates */
export function findEarlierVolume(volume: DesiredVolume, context: EarlierVolumeContext): PlanFinding[] {
  const { stack, nodes, standaloneVolumes, allServices = [] } = context
  const key = stripStackPrefix(stack, volume.name)
  return nodes.flatMap(({ id, hostname }) =>
    (standaloneVolumes?.get(id) ?? [])
      .filter((each) => each.key === key && isSameApplication(each, volume, context))
      // A converted project's volumes keep their Compose labels.
      .filter(({ name }) => !findDesiredVolumes(allServices).some((each) => each.name === name))
      .map(({ name, project, isMounted }): PlanFinding => {
        const steps = `${isMounted ? 'remove the containers that mount it, and ' : ''}declare the volume as “${key}: { external: true, name: ${name} }”.`
        return {
          severity: 'warning',
          code: 'plan.volumeEmpty',
          message: `The volume ${volume.name} will start empty. ${project === undefined ? `A volume named ${name} exists` : `The Compose project ${project} has ${name}`} on ${hostname}.`,
          // Only a project with containers can be converted.
          hint: `To use ${name}, ${steps}${project !== undefined && isMounted ? ` ${CONVERT_HINT}` : ''}`,
          item: volume.name,
          kind: 'volume',
          place: null,
        }
      }),
  )
}

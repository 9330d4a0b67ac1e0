// Filters a backed-up cluster definition down to the objects that should be restored.
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition, SavedObject } from '#shared/state/clusterDefinition.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import { formatList } from '#core/actions/previewText.ts'
import { usedObjects } from '#core/compose/convert/secretsAndConfigs.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { readCleanMounts } from '../services/index.ts'

/**
 * Returns a definition with only the stack's objects and the external objects that its services use. Throws
 * AppError `input.invalid` if the backup does not contain the stack.
 */
export function selectStack(definition: ClusterDefinition, stack: string): ClusterDefinition {
  if (definition.stack === stack) return definition
  const services = definition.services.filter((each) => each.stack === stack)
  if (services.length === 0)
    throw new AppError('input.invalid', `This backup has no stack named ${stack}.`, {
      field: 'scope.stack',
      hint: `Its stacks are: ${
        formatList(
          definition.stacks.map(({ name }) => name),
          20,
        ) || 'none'
      }.`,
    })
  const names = new Set(services.flatMap(({ id, name }) => [id, name]))
  const select = <Saved extends SavedObject>(objects: readonly Saved[], used: readonly string[]): Saved[] =>
    objects.filter((each) => each.stack === stack || used.includes(each.name) || used.includes(each.id))
  const specs: readonly ServiceSpec[] = services.map(({ spec }) => spec)
  const attachments = specs.flatMap((spec) => spec.TaskTemplate?.Networks ?? spec.Networks ?? [])
  const mounted = new Set(specs.flatMap((spec) => readCleanMounts(spec).map(({ Source }) => Source)))
  const isUsed = (item: { readonly services: readonly string[] }): boolean =>
    item.services.some((name) => names.has(name))
  const isInStack = (action: unknown): boolean => {
    const sources = listOf(getPath(action, 'sources'))
    if (sources.length > 0) return sources.every(isInStack)
    return (
      getPath(action, 'stack') === stack ||
      names.has(textOf(getPath(action, 'service'))) ||
      mounted.has(textOf(getPath(action, 'volume')))
    )
  }
  const images = definition.images.filter(isUsed)
  const stacks = definition.stacks.filter(({ name }) => name === stack)
  const repositories = stacks.flatMap(({ revisions }) =>
    revisions.flatMap(({ revision }) => revision.git?.url ?? []),
  )
  return {
    ...definition,
    stack,
    services,
    stacks,
    images,
    networks: select(
      definition.networks,
      attachments.map(({ Target }) => Target ?? ''),
    ),
    configs: select(
      definition.configs,
      specs.flatMap((spec) => usedObjects(spec).configs),
    ),
    secrets: select(
      definition.secrets,
      specs.flatMap((spec) => usedObjects(spec).secrets),
    ),
    volumes: definition.volumes.filter(({ name }) => mounted.has(name)),
    data: definition.data.filter(isUsed),
    rules: definition.rules.filter((rule) => listOf(rule['actions']).every(isInStack)),
    registries: definition.registries.filter(({ server }) =>
      specs.some((spec) => parseImage(imageOf(spec)).registry === server),
    ),
    gitServers: definition.gitServers.filter(({ server }) =>
      repositories.some((url) => url.startsWith(server)),
    ),
    gaps: definition.gaps.filter(
      ({ name }) =>
        name === stack || names.has(name) || mounted.has(name) || images.some(({ image }) => image === name),
    ),
  }
}

// After a stack was removed, only its last successful revision shows how its services used the remaining volumes.
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { textOf } from '#shared/util/json.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { canonicalizeSpec, findDrift, readCleanMounts, serviceFields } from '../../services/index.ts'
import { matchesFingerprint } from '../model/secretFingerprints.ts'
import { loadServices } from '../storageNode/pinStack.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'

/** Maps the name of each new service to the removed service whose place it takes. */
export function findPredecessors(
  { services, secrets }: StackRequests,
  { history, previousSources, live, stacks }: PlanDeps,
  { stack, source }: PlanOptions,
) {
  const index = history.findIndex(({ revision }) => revision.outcome === 'converged')
  const [last, files] = [history[index], previousSources[index]]
  const isLive = (name: string): boolean => live.services.some((each) => each.name === name)
  const added = services.filter(({ name, spec }) => !isLive(name) && readCleanMounts(spec).length > 0)
  if (!last || !files || added.length === 0 || Object.keys(last.document.digests).every(isLive))
    return new Map<string, never>()
  // The history in the swarm no longer has the values that the files require. They are compared by their digests.
  const current = { ...Object.fromEntries(dotEnvOf(source)), ...source.env }
  const known = dotEnvOf(files)
  const env = {
    ...Object.fromEntries(Object.entries(current).filter(([name]) => !known.get(name))),
    ...files.env,
  }
  const missing = source.files.filter(({ path }) => !files.files.some((each) => each.path === path))
  const removed = loadServices({ ...files, env, files: [...files.files, ...missing] }, stack).filter(
    ({ name }) => !isLive(name),
  )
  const renamed = removed.filter(({ name }) => !services.some((each) => each.name === name))
  const fingerprints = stacks.marks.get(last.revision.id)
  const isNewSecret = (spec: ServiceSpec, path: string): boolean => {
    const file = spec.TaskTemplate?.ContainerSpec?.Secrets?.find(({ File }) =>
      [File?.Name, `/run/secrets/${File?.Name}`].includes(path),
    )
    const data = textOf(secrets.find(({ name }) => name === file?.SecretName)?.body['Data'])
    const ids = Object.keys(fingerprints)
    return data !== '' && ids.length > 0 && !ids.some((id) => matchesFingerprint(fingerprints, id, data))
  }
  return new Map(
    added.flatMap(({ name, spec }) => {
      const earlier =
        removed.find((each) => each.name === name) ??
        renamed.find((each) => parseImage(imageOf(each.spec)).path === parseImage(imageOf(spec)).path)
      if (earlier === undefined) return []
      const drift = findDrift(
        serviceFields(canonicalizeSpec(spec, new Map())),
        last.document.digests[earlier.name] ?? {},
      )
      const changedVariables = (spec.TaskTemplate?.ContainerSpec?.Env ?? []).flatMap((each) => {
        const [variable = '', value = ''] = each.split('=')
        return (
          variable.endsWith('_FILE') ? isNewSecret(spec, value) : drift.includes(`environment.${variable}`)
        )
          ? variable
          : []
      })
      return [[name, { ...earlier, changedVariables }] as const]
    }),
  )
}

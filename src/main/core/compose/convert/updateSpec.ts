// Pure functions that compute the requests `docker stack deploy` sends when the stack already exists.
//
// The CLI first removes services that are no longer in the file (only with --prune), then deploys networks,
// secrets, configs and services. Existing networks are never updated. Existing secrets and configs are sent
// again with their labels and data, and Docker rejects changed data ("only updates to Labels are allowed").
// Pruning never removes networks, secrets or configs. `docker stack rm` removes services in name order, then
// secrets, configs and networks.
import { assertNever } from '#shared/errors.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { Json } from './conversionContext.ts'

export type ResolveImage = 'always' | 'changed' | 'never'

/** An item returned by GET /services, /secrets or /configs. */
export interface LiveObject {
  readonly ID: string
  readonly Version: { readonly Index: number }
  readonly Spec: Json
}

/** The result of a registry lookup. See `resolveImage` in the service actions. */
export interface ImageLookup {
  /** The image reference, with a digest if the lookup succeeded. */
  readonly image: string
  readonly platforms: ReadonlyArray<{ readonly Architecture: string; readonly OS: string }> | null
}

/**
 * A request that creates or updates a service, secret or config. Service updates never set the query
 * parameters `registryAuthFrom` and `rollback`.
 */
export type SpecRequest =
  | { readonly kind: 'create'; readonly body: Json }
  | { readonly kind: 'update'; readonly id: string; readonly version: number; readonly body: Json }

/** Whether the CLI would look up the image digest in the registry before sending the service. */
export function shouldResolveImage(
  live: LiveObject | null,
  desired: Json,
  resolveImage: ResolveImage,
): boolean {
  switch (resolveImage) {
    case 'always':
      return true
    case 'changed':
      return live === null || !sameImage(live.Spec, desired)
    case 'never':
      return false
    default:
      return assertNever(resolveImage)
  }
}

/**
 * Builds the request that makes a service match the file.
 *
 * - The full spec is always sent. Docker itself avoids restarting tasks if nothing changed.
 * - The current ForceUpdate is kept. Otherwise, a deploy after a manual restart would restart the tasks again.
 * - If there was no registry lookup and the image matches the label com.docker.stack.image, the service keeps
 *   its current digest. In that case Placement.Platforms is dropped, as in the Docker CLI.
 * - If the lookup fails, the image is sent without a digest.
 * - X-Registry-Auth is sent only if credentials are available. Without it, the service keeps its current
 *   credentials for that registry.
 *
 * @param desired the spec from `stackRequests`, with secret and config IDs filled in
 * @param lookup null if the image was not looked up (see `shouldResolveImage`)
 */
export function serviceRequest(
  live: LiveObject | null,
  desired: Json,
  resolveImage: ResolveImage,
  lookup: ImageLookup | null,
): SpecRequest {
  if (live === null) return { kind: 'create', body: withImage(desired, lookup) }
  const effectiveImage =
    lookup === null && resolveImage !== 'always' && sameImage(live.Spec, desired)
      ? { image: imageOf(live.Spec), platforms: null }
      : lookup
  return {
    kind: 'update',
    id: live.ID,
    version: live.Version.Index,
    body: withForceUpdate(withImage(desired, effectiveImage), forceUpdateOf(live.Spec)),
  }
}

/**
 * Builds the request that creates or updates a secret or config. `objectChange` tells whether an update is
 * needed.
 */
export const objectRequest = (live: LiveObject | null, desired: Json): SpecRequest =>
  live === null
    ? { kind: 'create', body: desired }
    : { kind: 'update', id: live.ID, version: live.Version.Index, body: desired }

export interface ObjectChange {
  /** Whether any label differs. Labels can be updated in place. */
  readonly labels: boolean
  /** True if the data has changed. Docker rejects such an update. Null for secrets, whose data cannot be read. */
  readonly data: boolean | null
  /**
   * Whether the driver or templating differs. Docker accepts updates to these fields, although its error
   * message says that only labels can be updated.
   */
  readonly driver: boolean
}

/** Compares a deployed secret or config with its desired spec. */
export function objectChange(kind: 'secret' | 'config', live: LiveObject, desired: Json): ObjectChange {
  return {
    labels: !sameValue(live.Spec['Labels'] ?? {}, desired['Labels'] ?? {}),
    data: kind === 'secret' ? null : (live.Spec['Data'] ?? '') !== (desired['Data'] ?? ''),
    driver: ['Driver', 'Templating'].some((key) => !sameValue(live.Spec[key] ?? null, desired[key] ?? null)),
  }
}

/** Deep equality that ignores key order and treats null and absent fields as equal. */
export function sameValue(a: unknown, b: unknown): boolean {
  if (isJson(a) && isJson(b)) {
    return [...new Set([...Object.keys(a), ...Object.keys(b)])].every((key) => sameValue(a[key], b[key]))
  }
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((each, index) => sameValue(each, b[index]))
  }
  return (a ?? null) === (b ?? null)
}

const sameImage = (live: Json, desired: Json): boolean => getImageLabel(live) === getImageLabel(desired)

const isJson = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The image as written in the stack file at the last deploy. Empty if the service is not part of a stack. */
const getImageLabel = (spec: ServiceSpec): string => spec.Labels?.[STACK_IMAGE_LABEL] ?? ''
const forceUpdateOf = (spec: ServiceSpec): number => spec.TaskTemplate?.ForceUpdate ?? 0

function withImage(spec: ServiceSpec, lookup: ImageLookup | null): ServiceSpec {
  if (lookup === null) return spec
  const template = spec.TaskTemplate
  return {
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template?.ContainerSpec, Image: lookup.image },
      ...(lookup.platforms === null
        ? {}
        : { Placement: { ...template?.Placement, Platforms: lookup.platforms } }),
    },
  }
}

const withForceUpdate = (spec: ServiceSpec, count: number): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: count },
})

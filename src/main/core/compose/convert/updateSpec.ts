// What a second `docker stack deploy` sends to what is already there: pure, over the live objects as the engine gave them.
//
// The CLI's order is: removal of services that the file has no more (only with --prune), networks, secrets, configs, services.
// A network that is there is left as it is, whatever the file says. A secret or config that is there gets the file's labels
// and the file's data again; the engine takes labels and refuses other data ("only updates to Labels are allowed"). Prune
// takes services only: networks, secrets and configs that the file has no more stay. `stack rm` takes services by name, then
// secrets, configs, networks.
import { assertNever } from '../../../../shared/errors.ts'
import type { Json } from './converting.ts'
import { imageLabel } from './converting.ts'

export type ResolveImage = 'always' | 'changed' | 'never'

/** A service or file object as GET /services, /secrets, /configs answer it. */
export interface LiveObject {
  readonly ID: string
  readonly Version: { readonly Index: number }
  readonly Spec: Json
}

/** What a registry says of an image: see `resolveImage` of the service actions. */
export interface LookedUp {
  /** With its digest, or without where it could not be had. */
  readonly image: string
  readonly platforms: ReadonlyArray<{ readonly Architecture: string; readonly OS: string }> | null
}

/** POST /services/create, or /services/{id}/update?version=. Never `registryAuthFrom` nor `rollback`. */
export type SpecRequest =
  | { readonly kind: 'create'; readonly body: Json }
  | { readonly kind: 'update'; readonly id: string; readonly version: number; readonly body: Json }

/** Whether the CLI asks a registry for the digest of this service's image before it sends the service. */
export function looksUpImage(live: LiveObject | null, wanted: Json, resolveImage: ResolveImage): boolean {
  switch (resolveImage) {
    case 'always':
      return true
    case 'changed':
      return live === null || !sameImage(live.Spec, wanted)
    case 'never':
      return false
    default:
      return assertNever(resolveImage)
  }
}

/**
 * The request that brings one service to what the file wants.
 *
 * - A service is always sent whole; that none of its tasks restart where nothing differs is the engine's doing.
 * - ForceUpdate of the live service is kept, since otherwise every restart by hand would be followed by another.
 * - Where the image is not looked up and the file's image is the one of the last deploy (label com.docker.stack.image), the
 *   live image with its digest stays, but Placement.Platforms goes, as the CLI does it.
 * - Where it is looked up in vain, the image is sent without digest.
 * - X-Registry-Auth goes along only where there is a login to give: without it an update keeps the login that the service has
 *   for that registry.
 *
 * @param wanted of `stackRequests`, its objects' ids filled in
 * @param lookedUp where `looksUpImage` says so; null where it was not
 */
export function serviceRequest(
  live: LiveObject | null,
  wanted: Json,
  resolveImage: ResolveImage,
  lookedUp: LookedUp | null,
): SpecRequest {
  if (live === null) return { kind: 'create', body: withImage(wanted, lookedUp) }
  const kept =
    lookedUp === null && resolveImage !== 'always' && sameImage(live.Spec, wanted)
      ? { image: imageOf(live.Spec), platforms: null }
      : lookedUp
  return {
    kind: 'update',
    id: live.ID,
    version: live.Version.Index,
    body: withForceUpdate(withImage(wanted, kept), forceUpdateOf(live.Spec)),
  }
}

/** The request for one secret or config of the stack; an update that changes no label may as well be left out. */
export const objectRequest = (live: LiveObject | null, wanted: Json): SpecRequest =>
  live === null
    ? { kind: 'create', body: wanted }
    : { kind: 'update', id: live.ID, version: live.Version.Index, body: wanted }

export interface ObjectChange {
  /** Whether any label differs: the only thing an update can do. */
  readonly labels: boolean
  /** Whether the data differs, which the engine refuses; null where it cannot be known, since no secret can be read. */
  readonly data: boolean | null
  /** Whether the driver or the templating differs; the engine takes it over with the labels. */
  readonly driver: boolean
}

/** What `objectRequest` would change. */
export function objectChange(kind: 'secret' | 'config', live: LiveObject, wanted: Json): ObjectChange {
  return {
    labels: !sameValue(live.Spec['Labels'] ?? {}, wanted['Labels'] ?? {}),
    data: kind === 'secret' ? null : (live.Spec['Data'] ?? '') !== (wanted['Data'] ?? ''),
    driver: ['Driver', 'Templating'].some((key) => !sameValue(live.Spec[key] ?? null, wanted[key] ?? null)),
  }
}

/** Equal whatever the order of keys; a field that is null or absent is the same. */
export function sameValue(a: unknown, b: unknown): boolean {
  if (isJson(a) && isJson(b)) {
    return [...new Set([...Object.keys(a), ...Object.keys(b)])].every((key) => sameValue(a[key], b[key]))
  }
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((each, index) => sameValue(each, b[index]))
  }
  return (a ?? null) === (b ?? null)
}

const sameImage = (live: Json, wanted: Json): boolean => labelOf(live) === labelOf(wanted)

const isJson = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const part = (value: Json, key: string): Json => {
  const inner = value[key]
  return isJson(inner) ? inner : {}
}

/** The image as the file of the last deploy wrote it; empty where the service is none of a stack's. */
const labelOf = (spec: Json): string => text(part(spec, 'Labels')[imageLabel])
/** The image of a spec as it is or would be sent: what is looked up. */
export const imageOf = (spec: Json): string =>
  text(part(part(spec, 'TaskTemplate'), 'ContainerSpec')['Image'])
function forceUpdateOf(spec: Json): number {
  const count = part(spec, 'TaskTemplate')['ForceUpdate']
  return typeof count === 'number' ? count : 0
}
const text = (value: unknown): string => (typeof value === 'string' ? value : '')

function withImage(spec: Json, lookedUp: LookedUp | null): Json {
  if (lookedUp === null) return spec
  const template = part(spec, 'TaskTemplate')
  return {
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...part(template, 'ContainerSpec'), Image: lookedUp.image },
      ...(lookedUp.platforms === null
        ? {}
        : { Placement: { ...part(template, 'Placement'), Platforms: lookedUp.platforms } }),
    },
  }
}

const withForceUpdate = (spec: Json, count: number): Json => ({
  ...spec,
  TaskTemplate: { ...part(spec, 'TaskTemplate'), ForceUpdate: count },
})

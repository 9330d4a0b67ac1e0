// Stores a channel's credentials together with their server. The desktop app and the browser host share the
// settings but not the secrets, so the settings may name a server that this process has no credentials for.
import type { AlertChannel } from '#shared/state/alert.ts'
import {
  channelEndpoint,
  channelSettings,
  findMissingCredentials,
  isSameServer,
  listCredentials,
  type ChannelEndpoint,
} from '#shared/state/channelEndpoint.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'

type PublicFields = Pick<AlertChannel, 'kind' | 'target' | 'settings'>

export function toPublicFields(endpoint: ChannelEndpoint): PublicFields {
  const { kind } = endpoint
  if (kind === 'command') return { kind, target: endpoint.target }
  if (kind === 'webhook') return { kind, target: new URL(endpoint.target).host }
  const settings = channelSettings.parse(endpoint)
  if (kind === 'ntfy') return { kind, settings, target: new URL(endpoint.server).host }
  return { kind, settings, target: kind === 'email' ? endpoint.to.join(', ') : endpoint.chat }
}

/** Fills empty credentials from `saved`, and drops the credentials that the endpoint does not use. */
export function mergeCredentials(endpoint: ChannelEndpoint, saved: ChannelEndpoint | null): ChannelEndpoint {
  if (endpoint.kind === 'command') return endpoint
  const reusable = saved !== null && isSameServer(endpoint, saved) ? listCredentials(saved) : []
  const credentials = listCredentials(endpoint).map(({ field, value }) => [
    field,
    value || (reusable.find((each) => each.field === field)?.value ?? ''),
  ])
  const settings = endpoint.kind === 'webhook' ? endpoint : channelSettings.parse(endpoint)
  return channelEndpoint.parse({ ...settings, ...Object.fromEntries(credentials) })
}

/** Returns null if the channel's credentials are not available to this process. */
export function readEndpoint(
  { id, kind, target, settings }: PublicFields & { readonly id: string },
  secrets: Pick<Secrets, 'get'>,
): ChannelEndpoint | null {
  if (kind === 'command') return { kind, target }
  const secret = secrets.get(owners.alertChannel(id))
  if (kind === 'webhook') return secret === null ? null : { kind, target: secret }
  const saved = secret === null ? null : channelEndpoint.parse(JSON.parse(secret))
  const endpoint = mergeCredentials(channelEndpoint.parse(settings), saved)
  return findMissingCredentials(endpoint).length === 0 ? endpoint : null
}

export async function saveEndpoint(
  id: string,
  endpoint: ChannelEndpoint,
  secrets: Pick<Secrets, 'save'>,
): Promise<void> {
  if (endpoint.kind === 'command') return
  await secrets.save(
    owners.alertChannel(id),
    0,
    endpoint.kind === 'webhook' ? endpoint.target : JSON.stringify(endpoint),
  )
}

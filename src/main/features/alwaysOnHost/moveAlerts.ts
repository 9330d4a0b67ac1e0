// Copies channels and alert rules to the always-on host. Nothing is deleted on this computer, which sends the
// alerts that the host does not send.
import { createHash } from 'node:crypto'
import type { Client } from '#shared/contract/index.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { AlertRule, ChannelDraft, QuietHours } from '#shared/state/alert.ts'
import { needsThisComputer, type ChannelEndpoint } from '#shared/state/channelEndpoint.ts'
import type { AlwaysOnMove } from '#shared/state/alwaysOn.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import { defaultAlertRules, readEndpoint, withLegacyName } from '../alerts/index.ts'
import type { Core } from '#core/core.ts'
import type { RemoteHost } from './remoteHost.ts'
import type { Heartbeats } from './heartbeat.ts'
import { isLoopbackUrl } from '#shared/util/loopback.ts'

export interface AlertDeps extends Pick<Core, 'store' | 'deps'> {
  readonly localClient: Client
  readonly heartbeat: Pick<Heartbeats, 'url'>
}

export interface AlertPlan {
  readonly summary: Pick<
    AlwaysOnMove,
    'channels' | 'localChannels' | 'alertRules' | 'keptAlertRules' | 'notifies' | 'heartbeat'
  >
  /** The alert rules to save on the always-on host. */
  readonly rules: readonly AlertRule[]
  readonly drafts: readonly ChannelDraft[]
  /** Ids of the enabled alert rules that trigger one of the automation rules being moved. */
  readonly triggerIds: readonly string[]
}

export const digestUrl = (url: string): string => createHash('sha256').update(url).digest('hex')

/** Identifies a channel on both sides. It omits the password, which could be guessed from a hash. */
export const digestEndpoint = (endpoint: ChannelEndpoint): string =>
  digestUrl(endpoint.kind === 'webhook' ? endpoint.target : stableStringify({ ...endpoint, password: '' }))

export const withoutLocalLink = (draft: ChannelDraft): ChannelDraft =>
  isLoopbackUrl(draft.page) ? { ...draft, page: '' } : draft

/** The host can be in another time zone than this computer. */
export const withTimeZone = (quiet: QuietHours): QuietHours => ({
  ...quiet,
  timeZone: quiet.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone,
})

export async function addChannelToHost(draft: ChannelDraft, { client }: RemoteHost): Promise<void> {
  await client.alerts.addChannel({
    ...withoutLocalLink(draft),
    quiet: draft.quiet && withTimeZone(draft.quiet),
  })
}

export const hasSameSettings = (one: AlertRule, other: AlertRule): boolean =>
  stableStringify({ ...withLegacyName(one), channels: [] }) ===
  stableStringify({ ...withLegacyName(other), channels: [] })

export async function planAlerts(
  rulesToMove: ReadonlyArray<Pick<AutomationState, 'when'>>,
  { client }: RemoteHost,
  { localClient, store, deps, heartbeat }: AlertDeps,
): Promise<AlertPlan> {
  const [local, remote, digests] = await Promise.all([
    localClient.alerts.rules(),
    client.alerts.rules(),
    client.alwaysOn.urlDigests(),
  ])
  const localChannels =
    deps.host === 'desktop'
      ? [{ name: 'Desktop notifications', why: 'the host cannot show desktop notifications' }]
      : []
  const portableChannels = local.channels.flatMap((channel) => {
    const endpoint = readEndpoint(channel, store.secrets)
    if (endpoint !== null && !needsThisComputer(endpoint)) {
      const digest = digestEndpoint(endpoint)
      const remoteId = Object.keys(digests.channels).find((id) => digests.channels[id] === digest)
      return [{ channel, endpoint, digest, remoteId }]
    }
    const why =
      channel.kind === 'command'
        ? 'it runs a command on this computer'
        : endpoint === null
          ? 'its credentials were not saved'
          : 'its address points to this computer'
    localChannels.push({ name: channel.name, why })
    return []
  })
  const subscribed = ({ on, channels }: AlertRule) =>
    on ? portableChannels.filter(({ channel }) => channels.includes(channel.id)) : []
  const triggers = new Set(rulesToMove.flatMap(({ when }) => (when.kind === 'alert' ? when.rule : [])))

  const keptAlertRules: string[] = []
  const rules = local.rules.flatMap((rule): AlertRule[] => {
    const existing = remote.rules.find(({ id }) => id === rule.id)
    if (existing === undefined)
      return [{ ...rule, channels: subscribed(rule).flatMap(({ remoteId }) => remoteId ?? []) }]
    // A move never turns off a rule on the host, where it may trigger automation.
    if (!rule.on || hasSameSettings(existing, rule)) return []
    const isDefault = defaultAlertRules.some((each) => hasSameSettings(existing, each))
    if (isDefault) return [{ ...rule, channels: existing.channels }]
    keptAlertRules.push(existing.name)
    return []
  })
  const missing = portableChannels.filter(({ remoteId }) => remoteId === undefined)
  // Merge channels that have the same endpoint.
  const unique = [...new Map(missing.map((each) => [each.digest, each])).values()]
  const drafts = unique.map(({ channel: { name, page, quiet }, endpoint, digest }) => ({
    ...endpoint,
    name,
    page,
    quiet,
    rules: local.rules
      .filter((rule) => subscribed(rule).some((each) => each.digest === digest))
      .map(({ id }) => id),
  }))

  const usable = new Set(remote.channels.flatMap((channel) => (channel.usable ? channel.id : [])))
  const notifies = [...new Map([...remote.rules, ...rules].map((rule) => [rule.id, rule])).values()].some(
    ({ id, on, when, channels }) =>
      on &&
      when.kind === 'failed' &&
      when.what === 'automation' &&
      (channels.some((each) => usable.has(each)) || drafts.some((draft) => draft.rules.includes(id))),
  )
  const heartbeatUrl = heartbeat.url()
  const planHeartbeat = (): AlwaysOnMove['heartbeat'] => {
    if (heartbeatUrl === null) return 'none'
    if (isLoopbackUrl(heartbeatUrl)) return 'local'
    return [null, digestUrl(heartbeatUrl)].includes(digests.heartbeat) ? 'moves' : 'hostHasOwn'
  }
  return {
    summary: {
      channels: drafts.map(({ name }) => name),
      localChannels,
      alertRules: rules.map(({ name }) => name),
      keptAlertRules,
      notifies,
      heartbeat: planHeartbeat(),
    },
    rules,
    drafts,
    triggerIds: local.rules.flatMap(({ id, on }) => (on && triggers.has(id) ? id : [])),
  }
}

/**
 * Copies the alert rules and channels to the always-on host.
 * @returns the `triggerIds` whose alert rules are still missing or disabled on the host
 */
export async function moveAlerts(
  { rules, drafts, triggerIds }: AlertPlan,
  remote: RemoteHost,
): Promise<ReadonlySet<string>> {
  const { client } = remote
  for (const rule of rules) await client.alerts.saveRule(rule)
  for (const draft of drafts) await addChannelToHost(draft, remote)
  const saved = (await client.alerts.rules()).rules
  return new Set(triggerIds.filter((id) => !saved.some((rule) => rule.id === id && rule.on)))
}

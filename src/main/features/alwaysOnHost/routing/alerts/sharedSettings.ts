// One list of alert rules and channels for both sides. A change goes to the host first, so that nothing changes
// while the host is away. This computer keeps a copy of each channel for the alerts that the host cannot send.
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AlertRule } from '#shared/state/alert.ts'
import { findMissingCredentials, needsThisComputer } from '#shared/state/channelEndpoint.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'
import { addChannelToHost, hasSameSettings, withoutLocalLink } from '../../moveAlerts.ts'
import type { Routes, RoutingDeps } from '../route.ts'

/** After this time, the list uses the stored copy of the host's settings. */
const REFRESH_WAIT_MS = 300

/** Only this computer evaluates such a rule, and it must stay editable while the host is away. */
const watchesHost = ({ when }: AlertRule): boolean => when.kind === 'self' && when.what === 'host'

export function routeSettings({ link, local: { alerts: local }, hostAlerts }: RoutingDeps): Routes['alerts'] {
  // A channel that both sides have is listed under its local ID.
  const findPair = (id: string) => hostAlerts.copy.pairs.find(({ localId }) => localId === id)
  const findOnHost = (id: string) =>
    hostAlerts.copy.channels.find((each) => each.id === (findPair(id)?.remoteId ?? id))
  const toListedId = (id: string) =>
    hostAlerts.copy.pairs.find(({ remoteId }) => remoteId === id)?.localId ?? id
  const isLocal = (id: string) => hostAlerts.localStore.settings().channels.some((each) => each.id === id)
  const onHost = <T>(task: (alerts: Client['alerts']) => Promise<T>) =>
    link.use(({ client }) => task(client.alerts))

  return {
    rules: async (_, context) => {
      const { name } = link
      if (name === null) return local.rules(undefined, context)
      hostAlerts.start()
      await waitAtMost(hostAlerts.refreshSettings(), REFRESH_WAIT_MS)
      const here = await local.rules(undefined, context)
      const { rules: hostRules, channels: hostChannels } = hostAlerts.copy
      const findHostRule = (id: string) => hostRules?.find((each) => each.id === id)
      const hostOnlyRules = (hostRules ?? []).filter(({ id }) => !here.rules.some((each) => each.id === id))
      const differing = here.rules.filter((rule) => {
        const remote = findHostRule(rule.id)
        return (
          hostRules !== null && !watchesHost(rule) && (remote === undefined || !hasSameSettings(rule, remote))
        )
      })
      return {
        rules: [...here.rules, ...hostOnlyRules].map((rule) => {
          const remote = (findHostRule(rule.id)?.channels ?? [])
            .map(toListedId)
            .filter((id) => !watchesHost(rule) || !isLocal(id))
          return { ...rule, channels: [...new Set([...rule.channels.filter(isLocal), ...remote])] }
        }),
        channels: [
          ...here.channels.map((channel) => {
            const { id, usable } = channel
            const remote = findOnHost(id)
            return remote === undefined
              ? channel
              : { ...remote, id, host: name, isHostOnly: !usable || !findPair(id)?.hasSameUrl }
          }),
          ...hostChannels
            .filter(({ id }) => toListedId(id) === id)
            .map((each) => ({ ...each, host: name, isHostOnly: true })),
        ],
        host: { name, differingRules: [...differing, ...hostOnlyRules].map(({ id }) => id) },
      }
    },
    saveRule: async (rule, context) => {
      if (link.name !== null && (link.session !== null || !watchesHost(rule)))
        await onHost(async (alerts) => {
          // The user could not select a channel that was not listed yet, so the rule keeps it.
          const saved = (await alerts.rules()).rules.find(({ id }) => id === rule.id)
          const unlisted = saved?.channels.filter((id) => findOnHost(id) === undefined) ?? []
          await alerts.saveRule({
            ...rule,
            channels: [...rule.channels.flatMap((id) => findOnHost(id)?.id ?? []), ...unlisted],
          })
        })
      await local.saveRule({ ...rule, channels: rule.channels.filter(isLocal) }, context)
      await hostAlerts.refreshSettings()
    },
    removeRule: async (input, context) => {
      if (link.name !== null) await onHost((alerts) => alerts.removeRule(input))
      await local.removeRule(input, context)
      await hostAlerts.refreshSettings()
    },
    addChannel: async (draft, context) => {
      const { name } = link
      if (name === null || needsThisComputer(draft)) return local.addChannel(draft, context)
      await link.use((remote) => addChannelToHost(draft, remote))
      const channel = await local.addChannel(draft, context)
      await hostAlerts.refreshSettings()
      return { ...channel, host: name }
    },
    changeChannel: async ({ id, to }, context) => {
      const remote = findOnHost(id)
      if (remote === undefined) return local.changeChannel({ id, to }, context)
      if (isLocal(id) && needsThisComputer(to))
        throw new AppError(
          'engine.conflict',
          `${link.name} sends to this channel, and cannot reach an address on this computer.`,
          {
            hint: 'Add a new channel for that address.',
          },
        )
      await onHost((alerts) => alerts.changeChannel({ id: remote.id, to: withoutLocalLink(to) }))
      if (isLocal(id)) await local.changeChannel({ id, to }, context)
      else if (findMissingCredentials(to).length === 0 && !needsThisComputer(to))
        await local.addChannel({ ...to, quiet: remote.quiet }, context)
      await hostAlerts.refreshSettings()
    },
    removeChannel: async ({ id }, context) => {
      const remote = findOnHost(id)
      if (remote === undefined) return local.removeChannel({ id }, context)
      await onHost((alerts) => alerts.removeChannel({ id: remote.id }))
      await local.removeChannel({ id }, context)
      await hostAlerts.refreshSettings()
    },
    setQuietHours: async ({ id, quiet }, context) => {
      const remote = findOnHost(id)
      if (remote === undefined) return local.setQuietHours({ id, quiet }, context)
      await onHost((alerts) => alerts.setQuietHours({ id: remote.id, quiet }))
      await local.setQuietHours({ id, quiet }, context)
      await hostAlerts.refreshSettings()
    },
    testChannel: ({ id }, context) => {
      const remote = findOnHost(id)
      return remote === undefined
        ? local.testChannel({ id }, context)
        : onHost((alerts) => alerts.testChannel({ id: remote.id }))
    },
  }
}

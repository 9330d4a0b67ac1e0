// Records changes to settings in the audit log. An entry has only names that a viewer can also read elsewhere.
import type { HandlerContext, Handlers } from '#shared/contract/index.ts'
import type { Core } from '#core/core.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

/** The sentence is `text`, followed by `target`. Without `connectionId`, the setting applies to all clusters. */
type Change = readonly [text: string, target: string, connectionId?: string]

const onOrOff = (isOn: boolean): string => `turned ${isOn ? 'on' : 'off'}`

export function auditSettings({ store, clusters }: Core, handlers: Handlers): Handlers {
  /** @param describe runs before the change. It returns no change if there is nothing to record. */
  const audit =
    <Input, Result>(
      handler: (input: Input, context: HandlerContext) => Promise<Result>,
      describe: (input: Input, context: HandlerContext) => Change | undefined | Promise<Change | undefined>,
    ) =>
    async (input: Input, context: HandlerContext): Promise<Result> => {
      const change = await describe(input, context)
      const result = await handler(input, context)
      if (change === undefined) return result
      const [text, target, id] = change
      const connection = id === undefined ? null : clusters.connection(id)
      addAuditEntry(store.audit, context.caller, connection, { what: 'setting.change', target, text })
      return result
    }
  const ofCluster = (text: string, id: string): Change => [text, clusters.connection(id).name, id]
  const named = (text: string, all: ReadonlyArray<{ id: string; name: string }>, id?: string) =>
    all.flatMap((each): Change[] => (each.id === id ? [[text, each.name]] : []))[0]
  const { alerts, alwaysOn, apps, connections, nodes, sites, swarm, templates, volumes } = handlers
  const ofChannel = (text: string) => async (input: { id: string }, context: HandlerContext) =>
    named(text, (await alerts.rules(undefined, context)).channels, input.id)
  return {
    ...handlers,
    alerts: {
      ...alerts,
      saveRule: audit(alerts.saveRule, async ({ id, name, on }, context) => {
        const before = (await alerts.rules(undefined, context)).rules.find((each) => each.id === id)
        return [
          `${before === undefined ? 'added' : before.on === on ? 'changed' : onOrOff(on)} the alert rule`,
          name,
        ]
      }),
      removeRule: audit(alerts.removeRule, async ({ id }, context) =>
        named('removed the alert rule', (await alerts.rules(undefined, context)).rules, id),
      ),
      addChannel: audit(alerts.addChannel, ({ name }) => ['added the alert channel', name]),
      changeChannel: audit(alerts.changeChannel, ofChannel('changed the alert channel')),
      removeChannel: audit(alerts.removeChannel, ofChannel('removed the alert channel')),
      setQuietHours: audit(alerts.setQuietHours, ofChannel('changed the quiet hours of')),
    },
    alwaysOn: {
      ...alwaysOn,
      attach: audit(alwaysOn.attach, () => ['attached the', 'always-on host']),
      detach: audit(alwaysOn.detach, () => ['detached the', 'always-on host']),
    },
    apps: {
      ...apps,
      saveLogin: audit(apps.saveLogin, ({ url }) => [
        'saved the Git credentials for',
        URL.parse(url)?.origin ?? '',
      ]),
      forgetLogin: audit(apps.forgetLogin, ({ server }) => [
        'removed the Git credentials for',
        URL.parse(server)?.origin ?? '',
      ]),
    },
    connections: {
      ...connections,
      connect: audit(connections.connect, ({ id }) =>
        store.connections.disconnected().includes(id) ? ofCluster('reconnected', id) : undefined,
      ),
      disconnect: audit(connections.disconnect, ({ id }) => ofCluster('disconnected', id)),
    },
    nodes: {
      ...nodes,
      setNetworkInterval: audit(nodes.setNetworkInterval, ({ connectionId, minutes }) =>
        ofCluster(`${minutes === 0 ? 'turned off' : 'changed'} the automatic network test of`, connectionId),
      ),
    },
    sites: {
      ...sites,
      configure: audit(sites.configure, ({ connectionId, enabled }) =>
        ofCluster(`${onOrOff(enabled)} the site checks of`, connectionId),
      ),
    },
    swarm: {
      ...swarm,
      keepUnlockKey: audit(swarm.keepUnlockKey, ({ connectionId, keep }) =>
        ofCluster(`${keep ? 'saved' : 'forgot'} the unlock key of`, connectionId),
      ),
    },
    // A catalog's URL can contain a token.
    templates: {
      ...templates,
      addCatalogue: audit(templates.addCatalogue, () => ['added a', 'template catalog']),
      refreshCatalogue: audit(templates.refreshCatalogue, () => ['updated a', 'template catalog']),
      removeCatalogue: audit(templates.removeCatalogue, () => ['removed a', 'template catalog']),
    },
    volumes: {
      ...volumes,
      saveProfile: audit(volumes.saveProfile, ({ name }) => ['saved the share', name]),
      removeProfile: audit(volumes.removeProfile, async ({ id }, context) =>
        named('removed the saved share', await volumes.profiles(undefined, context), id),
      ),
    },
  }
}

// Forget host: returns the rules from this computer's copy, so that it needs no response from the host.
import { randomUUID } from 'node:crypto'
import type { Handlers } from '#shared/contract/index.ts'
import { isLive } from '#shared/model/connection.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import type { RuleTransfer } from '../../automation/index.ts'
import type { HostConnection } from '../hostConnection.ts'
import type { RoutingDeps } from '../routing/route.ts'
import { getWorkKey } from '../routing/rulePlacement.ts'
import type { Handovers } from '../ruleHandover.ts'
import type { ForgottenHosts } from './forgottenHosts.ts'
import { toReturnedRule } from './returnedRule.ts'
import { stopOrder } from './stopOrder.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

interface ForgetDeps extends Pick<
  RoutingDeps,
  'core' | 'link' | 'hostRules' | 'hostAlerts' | 'destinations'
> {
  readonly hostConnection: HostConnection
  readonly forgotten: ForgottenHosts
  readonly handovers: Handovers
  readonly rules: RuleTransfer
  readonly assertIdle: () => void
}

const warn = (text: string, detail = ''): Consequence => consequence('warn', text, detail)

export function forgetHandlers(deps: ForgetDeps): Pick<Handlers['alwaysOn'], 'planForget' | 'forget'> {
  const { core, link, hostRules, hostAlerts, destinations, hostConnection, forgotten, handovers, rules } =
    deps
  const { clusters, store } = core

  async function planClusters(host: string, signal: AbortSignal) {
    const directory = await destinations.read(signal)
    const isHostAway = link.session === null
    // If a swarm is saved twice, its rules return once, to a writable connection.
    const saved = link
      .clusters()
      .map((ids) => ({ ...ids, ...clusters.connection(ids.localId) }))
      .toSorted((a, b) => +b.readOnly - +a.readOnly)
    const unique = [...new Map(saved.map((each) => [each.remoteId, each])).values()]
    return Promise.all(
      unique.map(async (cluster) => {
        const { localId: connectionId, name, readOnly } = cluster
        const copy = await hostRules.refresh(connectionId).catch(() => hostRules.get(connectionId))
        const isConnected = isLive(clusters.snapshot(connectionId))
        const isTaken = isConnected && (await stopOrder(clusters, cluster).exists())
        const obstacle = readOnly
          ? `${name} is read-only on this computer.`
          : isTaken
            ? `Another computer has taken over the rules of ${host}.`
            : null
        return {
          ...cluster,
          isConnected,
          followsLabels: copy.followsLabels && obstacle === null,
          returned: copy.rules.flatMap((rule) =>
            rule.fromLabels
              ? []
              : toReturnedRule(rule, { connectionId, host, isHostAway, directory, obstacle }),
          ),
        }
      }),
    )
  }
  type ClusterPlan = Awaited<ReturnType<typeof planClusters>>[number]

  function describeCluster(
    host: string,
    { localId, name, isConnected, returned }: ClusterPlan,
  ): Consequence[] {
    const byProblem = Map.groupBy(returned, ({ rule }) => rule.problem?.text ?? null)
    const all = [...byProblem].map(([problem, group]) => {
      const names = formatList(
        group.map(({ rule }) => `“${rule.name}”`),
        5,
      )
      return problem === null
        ? consequence('ok', `${name}: ${names}`)
        : warn(`${names} will be turned off.`, problem)
    })
    if (!hostRules.has(localId)) all.push(warn(`This computer has no copy of the rules for ${name}.`))
    if (!isConnected)
      all.push(warn(`${name} is not connected.`, `${host} can run its rules until this computer connects.`))
    return all
  }

  function describeLosses(host: string, savedCount: number): Consequence[] {
    const { channels, pairs } = hostAlerts.copy
    const lost = channels.filter(({ id }) => !pairs.some(({ remoteId }) => remoteId === id))
    const unsaved = link.countSwarms() - savedCount
    const all: Consequence[] = []
    if (unsaved > 0)
      all.push(
        warn(
          `${host} also watches ${pluralize(unsaved, 'cluster')} that this computer does not have.`,
          'Those rules will not return.',
        ),
      )
    if (lost.length > 0)
      all.push(
        warn(
          `Add these alert channels again: ${formatList(lost.map(({ name }) => name))}.`,
          `Only ${host} has them.`,
        ),
      )
    if (link.session === null && link.version !== core.deps.version)
      all.push(
        warn(
          `${host} may keep running its rules, and recent changes to them may not return.`,
          'It was last seen with another version of Swarmdeck. If it is running, update or uninstall it instead.',
        ),
      )
    return all
  }

  function importRules({ localId, returned, followsLabels }: ClusterPlan): void {
    // After an interrupted move, both sides can have a rule.
    const running = rules.list(localId).filter(({ on }) => on)
    for (const { rule, ...state } of returned) {
      if (running.some((each) => each.id === rule.id || (rule.on && getWorkKey(each) === getWorkKey(rule))))
        continue
      // A cluster that was restored from this one has rules with the same IDs.
      const isIdFree = (rules.find(rule.id)?.connectionId ?? localId) === localId
      rules.import({ ...state, rule: isIdFree ? rule : { ...rule, id: randomUUID() } })
    }
    if (followsLabels) rules.followLabels(localId, true)
  }

  const countRules = (plans: readonly ClusterPlan[]): number =>
    plans.flatMap(({ returned }) => returned).length

  return {
    planForget: async (_, { signal }) => {
      const { name } = hostConnection.require()
      const plans = await planClusters(name, signal)
      return {
        ruleCount: countRules(plans),
        consequences: [
          ...plans.flatMap((plan) => describeCluster(name, plan)),
          ...describeLosses(name, plans.length),
        ],
      }
    },
    forget: async (_, { signal, caller }) => {
      const { name } = hostConnection.require()
      const plans = await planClusters(name, signal)
      const isRunning = link.session !== null || link.status().state === 'outdated'
      deps.assertIdle()
      // The host is removed last, so that the user can repeat this after a failure.
      handovers.abandonAll()
      plans.forEach(importRules)
      await forgotten.add(plans.filter(({ readOnly }) => !readOnly))
      await hostConnection.detach()
      addAuditEntry(store.audit, caller, null, {
        what: 'alwaysOn.forget',
        target: name,
        text: 'forget the always-on host',
        detail: `${pluralize(countRules(plans), 'rule')} returned`,
      })
      await (isRunning ? forgotten.stopIfDue(Date.now()) : forgotten.writeOrders())
      return {
        isPending: forgotten
          .list()
          .some(({ host, writtenAt }) => host === name && (isRunning || writtenAt === null)),
      }
    },
  }
}

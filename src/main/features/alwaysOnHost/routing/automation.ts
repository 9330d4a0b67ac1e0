// Lists the rules of both sides, creates new rules on the always-on host, and sends commands to a rule's owner.
import type { Client, HandlerContext } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AutomationDraft, AutomationRun, AutomationState } from '#shared/state/automation.ts'
import { firstOf } from '#shared/util/streams.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { changesBehavior } from '../../automation/index.ts'
import { isInterruption } from '../remoteHost.ts'
import { combineWithHost } from './hostStreams.ts'
import type { DestinationRouter } from './destinationRouter.ts'
import type { Routes, RoutingDeps } from './route.ts'
import { findLocalReason, getWorkKey, prepareHost, type RuleBehavior } from './rulePlacement.ts'

const RUN_START_TIMEOUT_MS = 60_000

/** Both sides number their runs from 1. */
const toWindowRun = (run: AutomationRun): AutomationRun => ({ ...run, id: -run.id })

const duplicateError = (name: string, location: string): AppError =>
  new AppError('engine.conflict', `The rule “${name}” already does this on ${location}.`, {
    hint: 'Edit that rule, or turn it off first.',
  })

export function routeAutomation(
  { link, local, hostRules, hostDeploys, getMoveDeps }: RoutingDeps,
  { toHostActions, toWindowAction }: DestinationRouter,
): Routes {
  const toWindowRule = (rule: AutomationState, connectionId: string): AutomationState => ({
    ...rule,
    connectionId,
    host: link.name ?? '',
    actions: rule.actions.map((action) => toWindowAction(action)),
    last: rule.last && toWindowRun(rule.last),
  })
  const listOnHost = (connectionId: string) =>
    hostRules.get(connectionId).rules.map((rule) => toWindowRule(rule, connectionId))
  const findTwin = (rule: RuleBehavior, others: readonly AutomationState[]) =>
    others.find((other) => other.on && getWorkKey(other) === getWorkKey(rule))
  /** If this fails, the stored copy is the best available information. */
  const tryRefresh = async (connectionId: string): Promise<void> => {
    if (link.session !== null) await hostRules.refresh(connectionId).catch(() => {})
  }

  async function hasHost(connectionId: string, signal: AbortSignal): Promise<boolean> {
    if (link.status(connectionId).state === 'connecting') await link.settled(signal)
    return !['none', 'notAttached'].includes(link.status(connectionId).state)
  }

  /** During a move, both sides have the rule, and the local one is turned off. */
  async function findRule(id: string, context: HandlerContext): Promise<AutomationState> {
    const findOnHost = () =>
      link
        .clusters()
        .flatMap(({ localId }) => listOnHost(localId))
        .find((rule) => rule.id === id)
    try {
      const rule = await local.automation.get({ id }, context)
      return rule.on ? rule : (findOnHost() ?? rule)
    } catch (error) {
      if (!isNotFound(error)) throw error
      if (findOnHost() === undefined)
        await Promise.all(link.clusters().map(({ localId }) => tryRefresh(localId)))
      const rule = findOnHost()
      if (rule === undefined) throw error
      return rule
    }
  }

  async function assertMayRunHere(rule: RuleBehavior, context: HandlerContext): Promise<void> {
    const { connectionId, actions } = rule
    if (link.remoteId(connectionId) === null) return
    const isUnconfirmed = () =>
      hostRules.get(connectionId).unconfirmed.some(({ key }) => key === getWorkKey(rule))
    if (isUnconfirmed()) await tryRefresh(connectionId)
    const twin = findTwin(rule, listOnHost(connectionId))
    if (twin !== undefined) throw duplicateError(twin.name, twin.host ?? '')
    if (isUnconfirmed())
      throw new AppError(
        'engine.conflict',
        `${link.name} may already have this rule, because its response was lost.`,
        {
          hint: 'Check the Automation page when the host is back. If it is gone, select “Forget host” in Settings.',
        },
      )
    const destinations = await local.backups.destinations({}, context)
    for (const action of actions)
      if ('destination' in action && !destinations.some(({ name }) => name === action.destination))
        throw new AppError(
          'input.invalid',
          `This computer cannot use the destination “${action.destination}”.`,
          {
            hint: `Choose another destination, or create the rule on ${link.name}.`,
          },
        )
  }

  /** Gives the host everything that the rule needs, then calls `save` with the host's form of the rule. */
  async function saveOnHost<T>(
    rule: AutomationDraft,
    context: HandlerContext,
    save: (client: Client, rule: AutomationDraft) => Promise<T>,
  ): Promise<T> {
    const { connectionId } = rule
    link.assertWritable(connectionId)
    const twin = findTwin(rule, (await firstOf(local.automation.watch({ connectionId }, context))).rules)
    if (rule.on && twin !== undefined) throw duplicateError(twin.name, 'this computer')
    const send: Parameters<typeof link.call<T>>[1] = async (client, remoteId, remote) => {
      const reason = await findLocalReason(rule, getMoveDeps())
      const actions = reason === null ? await toHostActions(rule.actions, context.signal) : null
      if (actions === null)
        throw new AppError(
          'input.invalid',
          `${remote.name} cannot run this rule. ${reason ?? 'Its destination needs this computer.'}`,
          {
            hint: 'Create a rule on this computer instead.',
          },
        )
      await prepareHost(rule, remoteId, remote, getMoveDeps())
      const key = getWorkKey(rule)
      hostRules.setUnconfirmed(connectionId, key, true)
      const result = await save(client, { ...rule, connectionId: remoteId, actions: [...actions] }).catch(
        (error: unknown) => {
          hostRules.setUnconfirmed(connectionId, key, isInterruption(error))
          throw error
        },
      )
      await hostRules.refresh(connectionId)
      hostRules.setUnconfirmed(connectionId, key, false)
      return result
    }
    const result = await link.call(connectionId, send, context)
    // A deploy that finished in the meantime has new values for the rule.
    void hostDeploys.supply(connectionId)
    return result
  }

  return {
    automation: {
      watch: (input, context) => {
        const { connectionId } = input
        hostRules.start()
        return combineWithHost(link, {
          connectionId,
          signal: context.signal,
          local: (signal) => local.automation.watch(input, { ...context, signal }),
          remote: (client, id, signal) => client.automation.watch({ ...input, connectionId: id }, { signal }),
          combine: (here, latest) => {
            const there = latest ?? { ...hostRules.get(connectionId), runs: [] }
            // For an ID that both sides have, the last entry wins, as in `findRule`.
            const rules = [
              ...here.rules,
              ...there.rules.map((rule) => toWindowRule(rule, connectionId)),
              ...here.rules.filter(({ on }) => on),
            ]
            return {
              rules: [...new Map(rules.map((rule) => [rule.id, rule])).values()].sort((a, b) =>
                a.name.localeCompare(b.name),
              ),
              runs: [...here.runs, ...there.runs.map(toWindowRun)].sort((a, b) =>
                b.beganAt.localeCompare(a.beganAt),
              ),
              followsLabels: here.followsLabels || there.followsLabels,
            }
          },
        })
      },
      get: ({ id }, context) => findRule(id, context),
      localReason: (rule) => findLocalReason(rule, getMoveDeps()),
      add: async ({ runOn, ...draft }, context) => {
        const { connectionId } = draft
        const isForHost =
          runOn === undefined
            ? (await hasHost(connectionId, context.signal)) &&
              (await findLocalReason(draft, getMoveDeps())) === null
            : runOn === 'host'
        if (!isForHost) {
          if (draft.on) await assertMayRunHere(draft, context)
          return local.automation.add(draft, context)
        }
        await hostRules.refresh(connectionId)
        // An earlier attempt may have succeeded although its response was lost.
        const twin = findTwin(
          draft,
          listOnHost(connectionId).filter(({ name, fromLabels }) => name === draft.name && !fromLabels),
        )
        const { id } = await saveOnHost(draft, context, async (client, rule) => {
          if (twin === undefined) return client.automation.add(rule)
          await client.automation.change({ id: twin.id, to: rule })
          return twin
        })
        return findRule(id, context)
      },
      change: async ({ id, to }, context) => {
        const rule = { ...(await findRule(id, context)), ...to }
        if (rule.host === undefined) {
          if (rule.on && changesBehavior(to)) await assertMayRunHere(rule, context)
          return local.automation.change({ id, to }, context)
        }
        if (changesBehavior(to))
          return saveOnHost(rule, context, (client, { actions }) =>
            client.automation.change({ id, to: { ...to, ...(to.actions && { actions }) } }),
          )
        link.assertWritable(rule.connectionId)
        await link.use(({ client }) => client.automation.change({ id, to }), context)
        await tryRefresh(rule.connectionId)
      },
      remove: async (input, context) => {
        const { host, connectionId } = await findRule(input.id, context)
        if (host === undefined) return local.automation.remove(input, context)
        link.assertWritable(connectionId)
        await link.use(({ client }) => client.automation.remove(input), context)
        await tryRefresh(connectionId)
      },
      run: async (input, context) => {
        const { host, connectionId } = await findRule(input.id, context)
        if (host === undefined) return local.automation.run(input, context)
        link.assertWritable(connectionId)
        const timeoutMs = RUN_START_TIMEOUT_MS + (input.waitSeconds ?? 0) * 1000
        return toWindowRun(
          await link.use(({ client }) => client.automation.run(input), { ...context, timeoutMs }),
        )
      },
      followLabels: async ({ connectionId, on }, context) => {
        if (!(await hasHost(connectionId, context.signal)))
          return local.automation.followLabels({ connectionId, on }, context)
        await local.automation.followLabels({ connectionId, on: false }, context)
        if (!on && !hostRules.get(connectionId).followsLabels) return
        link.assertWritable(connectionId)
        await link.call(
          connectionId,
          (client, id) => client.automation.followLabels({ connectionId: id, on }),
          context,
        )
        await tryRefresh(connectionId)
      },
    },
  }
}

// Transfers automation rules to the always-on host, so that no rule runs twice or gets lost. The steps are:
//
// 1. Record the transfer in the operation journal, so that it can be resumed after a crash.
// 2. Disable the rules on this computer.
// 3. Send the rules to the host, and read them back to confirm that they arrived.
// 4. Remove the rules from this computer.
//
// After an interruption, the host may already have the rules. Recovery must therefore query the host before
// it re-enables any rule on this computer.
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { AutomationRule, AutomationState } from '#shared/state/automation.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { WorkCheck } from '../alerts/index.ts'
import { isInterruption, withDeadline, type RemoteHost } from './remoteHost.ts'
import type { Heartbeats } from './heartbeat.ts'
import type { HostConnection } from './hostConnection.ts'
import { digestUrl } from './moveAlerts.ts'
import type { RuleTransfer } from '../automation/index.ts'

/** Stores the recovery state of unfinished operations. */
export interface Journal {
  setRecovery(id: string, state: object | null): void
  recoveries(): Array<{ id: string; connectionId: string; state: unknown; isForeign: boolean }>
  forget(id: string): void
}

const handoverState = z.object({
  host: z.string(),
  /** The id of the cluster's connection on the always-on host. */
  remoteId: z.string(),
  rules: z.array(
    z.object({
      id: z.string(),
      wasOn: z.boolean(),
      /** The id of an identical rule on the always-on host, which is reused instead of creating a copy. */
      twinId: z.string().optional(),
      /**
       * True if the always-on host already had a rule with this ID, which the transfer overwrites. In that
       * case, finding the ID on the host does not prove that the transfer succeeded.
       */
      replaces: z.boolean(),
    }),
  ),
  /** Maps each local backup destination name to its name on the always-on host. */
  destinations: z.record(z.string(), z.string()),
  followsLabels: z.boolean(),
  heartbeat: z.boolean(),
  /** Why the last attempt failed. */
  error: z.string().optional(),
})
type HandoverState = z.infer<typeof handoverState>

interface Handover {
  readonly operationId: string
  readonly connectionId: string
  readonly state: HandoverState
  readonly isForeign?: boolean
}
interface Result {
  readonly moved: number
  readonly problems: string[]
}
export interface HandoverDeps {
  readonly journal: Journal
  readonly rules: RuleTransfer
  readonly link: Pick<HostConnection, 'use' | 'chosen'>
  readonly heartbeat: Pick<Heartbeats, 'url' | 'remove'>
  /** Where the rules come from, for messages. Default: this computer. */
  readonly sourceName?: string
}

/** This timeout is short, because Swarmdeck cannot quit while a rule transfer is in progress. */
const REQUEST_TIMEOUT_MS = 15_000

export async function readRules(
  client: Client,
  connectionId: string,
): Promise<{ readonly rules: readonly AutomationState[]; readonly followsLabels: boolean }> {
  try {
    for await (const current of client.automation.watch({ connectionId })) return current
  } catch (error) {
    // The cluster was removed, and its rules were removed with it.
    if (error instanceof AppError && error.code === 'connection.notFound')
      return { rules: [], followsLabels: false }
    throw error
  }
  throw new AppError('cancelled', 'The rules could not be read, because Swarmdeck is shutting down.')
}

export class Handovers {
  readonly #deps: HandoverDeps
  /** The clusters whose latest transfer was confirmed by the host. */
  readonly #finished = new Set<string>()

  constructor(deps: HandoverDeps) {
    this.#deps = deps
  }

  /**
   * Starts transferring the rules. Once the transfer is recorded in the journal, aborting the requests to
   * `remoteHost` no longer cancels it.
   */
  async start(
    operationId: string,
    remoteHost: RemoteHost,
    {
      connectionId,
      ruleIds,
      ...options
    }: Omit<HandoverState, 'host' | 'rules'> & { connectionId: string; ruleIds: readonly string[] },
  ): Promise<Result> {
    const { journal, rules } = this.#deps
    const { rules: remote } = await readRules(remoteHost.client, options.remoteId)
    const local = ruleIds.flatMap((id) => rules.find(id) ?? [])
    const entries = local.map((rule) => {
      // A disabled local rule must not overwrite an enabled rule on the always-on host.
      const replaces = remote.some(({ id, on }) => id === rule.id && (rule.on || !on))
      const behaviorKey = getBehaviorKey({ ...rule, actions: renameDestinations(rule, options.destinations) })
      const duplicate = remote.find(
        (other) => !other.fromLabels && (other.on || !rule.on) && getBehaviorKey(other) === behaviorKey,
      )
      return {
        id: rule.id,
        wasOn: rule.on,
        replaces,
        ...(!replaces && duplicate && { twinId: duplicate.id }),
      }
    })
    const state = { ...options, host: remoteHost.name, rules: entries }
    journal.setRecovery(operationId, state)
    for (const { id } of entries) rules.setEnabled(id, false)
    if (state.followsLabels) rules.followLabels(connectionId, false)
    return this.#complete({ operationId, connectionId, state })
  }

  /** Finishes a cluster's interrupted rule transfer, if there is one. */
  async resume(connectionId: string): Promise<Result> {
    const handover = this.#listUnfinished().find(
      (each) => each.connectionId === connectionId && !each.isForeign,
    )
    if (handover === undefined) return { moved: 0, problems: [] }
    const result = await this.#complete(handover)
    this.#deps.journal.forget(handover.operationId)
    return result
  }

  /**
   * Returns the IDs of the clusters whose interrupted rule transfer can be resumed now. Call this after each
   * check of the always-on host. Do not call it during a transfer.
   * @param error why the host cannot be used, or null
   */
  review(error: string | null): string[] {
    const { journal, rules, link } = this.#deps
    return this.#listUnfinished().flatMap((handover) => {
      const { operationId, connectionId, state, isForeign } = handover
      if (isForeign) return []
      const isCurrentHost = link.chosen()?.name === state.host
      if (isCurrentHost && error === null) return [connectionId]
      // Abandon the transfer if both conditions hold:
      // - The user no longer uses this host.
      // - The user has re-enabled or deleted every local rule that the transfer disabled.
      if (!isCurrentHost && state.rules.every(({ id, wasOn }) => !wasOn || rules.find(id)?.on !== false))
        this.#abandon(handover)
      else {
        const reason =
          isCurrentHost && error !== null ? error : `${state.host} is no longer the always-on host.`
        if (reason !== state.error) journal.setRecovery(operationId, { ...state, error: reason })
      }
      return []
    })
  }

  /** Turns the rules of unfinished transfers on again. Call this only if the host can no longer run rules. */
  abandonAll(): void {
    for (const handover of this.#listUnfinished()) this.#abandon(handover)
  }

  #abandon({ operationId, connectionId, state }: Handover): void {
    const { journal, rules } = this.#deps
    for (const { id, wasOn } of state.rules) if (wasOn) rules.setEnabled(id, true)
    if (state.followsLabels) rules.followLabels(connectionId, true)
    journal.setRecovery(operationId, null)
    journal.forget(operationId)
  }

  /**
   * Describes a cluster's unfinished rule transfer, or returns null if there is none. The text has no final
   * period.
   */
  describe(connectionId: string): string | null {
    const state = this.#listUnfinished().find((each) => each.connectionId === connectionId)?.state
    if (state === undefined) return null
    const names = [
      ...state.rules.flatMap(({ id }) => this.#deps.rules.find(id) ?? []).map(({ name }) => `“${name}”`),
      ...(state.followsLabels ? ['autoscaler labels'] : []),
    ]
    return names.length === 0
      ? `${state.host} has not confirmed the move`
      : `These rules were turned off on this computer, but ${state.host} has not confirmed receiving them: ${formatList(names, 5)}`
  }

  failures(connectionId: string): WorkCheck[] {
    const about = 'move'
    const state = this.#listUnfinished().find((each) => each.connectionId === connectionId)?.state
    if (state === undefined) return this.#finished.has(connectionId) ? [{ about, state: 'ok' }] : []
    const { host, error } = state
    if (error === undefined) return [{ about, state: 'unknown' }]
    return [
      {
        about,
        what: 'automation',
        target: host,
        text: `The move to ${host} is not finished`,
        because: `${error} The rules are turned off on this computer, and may not be running on ${host}.`,
        remedy: `The move will finish automatically when ${host} responds and runs the same version. If ${host} is permanently offline, choose “Forget host…” in Settings.`,
      },
    ]
  }

  #listUnfinished(): Handover[] {
    return this.#deps.journal.recoveries().flatMap(({ id, state, ...rest }) => {
      const { data } = handoverState.safeParse(state)
      return data === undefined ? [] : [{ ...rest, operationId: id, state: data }]
    })
  }

  async #complete(handover: Handover): Promise<Result> {
    const { journal, link } = this.#deps
    const { operationId, connectionId, state } = handover
    this.#finished.delete(connectionId)
    try {
      const result = await link.use((remoteHost) => {
        if (remoteHost.name === state.host)
          return this.#transfer(handover, withDeadline(remoteHost, REQUEST_TIMEOUT_MS))
        throw new AppError('engine.conflict', `${state.host} is no longer the always-on host.`)
      })
      journal.setRecovery(operationId, null)
      this.#finished.add(connectionId)
      return result
    } catch (error) {
      const reason = error instanceof AppError ? error.message : 'The move failed unexpectedly.'
      journal.setRecovery(operationId, { ...state, error: reason })
      throw error
    }
  }

  /** Transfers the rules. Idempotent, so it can be retried after an interruption. */
  async #transfer({ connectionId, state }: Handover, { client, name: host }: RemoteHost): Promise<Result> {
    const { rules, heartbeat, sourceName = 'this computer' } = this.#deps
    const { remoteId } = state
    const rejections = new Map<string, string>()
    const attempt = (key: string, request: Promise<unknown>): Promise<unknown> =>
      request.catch((error: unknown) => {
        if (!(error instanceof AppError) || isInterruption(error)) throw error
        rejections.set(key, error.message)
      })
    const readRemote = async () => {
      const current = await readRules(client, remoteId)
      return { ...current, byId: new Map(current.rules.map((rule) => [rule.id, rule])) }
    }

    const before = await readRemote()
    for (const { id, wasOn, twinId, replaces } of state.rules) {
      const moved = rules.export(id)
      // Send only rules that are disabled on this computer. A rule can still be enabled if the user turned it
      // back on or if Swarmdeck crashed before disabling it.
      if (moved === null || moved.rule.on || (before.byId.has(id) && !replaces)) continue
      if (rules.isRunning(id))
        rejections.set(id, 'The rule is currently running. Try the move again when the run has finished.')
      else if (twinId === undefined) {
        const actions = renameDestinations(moved.rule, state.destinations)
        const rule = { ...moved.rule, connectionId: remoteId, on: wasOn, actions }
        await attempt(id, client.alwaysOn.takeRule({ ...moved, rule }))
      } else {
        const duplicate = before.byId.get(twinId)?.actions ?? []
        const actions = withRejectedImages(duplicate, moved.rule.actions)
        if (stableStringify(actions) !== stableStringify(duplicate))
          await attempt(id, client.automation.change({ id: twinId, to: { actions } }))
      }
    }
    if (state.followsLabels)
      await attempt('labels', client.automation.followLabels({ connectionId: remoteId, on: true }))
    const url = state.heartbeat ? heartbeat.url() : null
    if (url !== null && (await client.alwaysOn.urlDigests()).heartbeat === null)
      await attempt('heartbeat', client.heartbeat.set({ url }))

    const after = await readRemote()
    const hasHeartbeat = url !== null && (await client.alwaysOn.urlDigests()).heartbeat === digestUrl(url)
    const problems: string[] = []
    const reportNotMoved = (what: string, key: string): void =>
      void problems.push(
        `${what} stays on ${sourceName}. ${rejections.get(key) ?? `${host} did not confirm the transfer.`}`,
      )
    let moved = 0
    for (const { id, wasOn, twinId } of state.rules) {
      const local = rules.find(id)
      if (local === null) continue
      const remote = after.byId.get(twinId ?? id)
      const mustRun = wasOn || local.on
      if (remote !== undefined && !rejections.has(id) && (remote.on || !mustRun)) {
        rules.remove(id)
        moved += 1
      } else {
        rules.setEnabled(id, mustRun && remote?.on !== true)
        reportNotMoved(`“${local.name}”`, id)
      }
    }
    if (state.followsLabels) {
      rules.followLabels(connectionId, !after.followsLabels)
      if (!after.followsLabels) reportNotMoved('Label-based autoscaling', 'labels')
    }
    if (hasHeartbeat) heartbeat.remove()
    else if (url !== null) reportNotMoved('The heartbeat', 'heartbeat')
    return { moved, problems }
  }
}

/**
 * Returns a key for detecting duplicate rules. Rules with the same trigger and actions get the same key.
 * Names and saved state are ignored.
 */
export const getBehaviorKey = ({ when, actions }: Pick<AutomationRule, 'when' | 'actions'>): string =>
  stableStringify([
    when,
    actions.map((action) =>
      // Ignore `image` if the rule updates to the newest tag. For such a rule, `image` only records the tag
      // that the service had when the rule was saved.
      action.kind === 'service.image'
        ? { ...action, lastImage: '', except: [], ...(action.newest !== undefined && { image: '' }) }
        : action,
    ),
  ])

/**
 * Copies the list of rolled-back images from a local rule to its duplicate on the always-on host. This keeps
 * the host from deploying those images again.
 */
const withRejectedImages = (duplicate: AutomationRule['actions'], local: AutomationRule['actions']) =>
  duplicate.map((action, index) => {
    const source = local[index]
    if (action.kind !== 'service.image' || source?.kind !== 'service.image' || !source.except?.length)
      return action
    return { ...action, except: [...new Set([...(action.except ?? []), ...source.except])] }
  })

const renameDestinations = (
  { actions }: AutomationRule,
  names: HandoverState['destinations'],
): AutomationRule['actions'] =>
  actions.map((action) =>
    'destination' in action && Object.hasOwn(names, action.destination)
      ? { ...action, destination: names[action.destination] ?? action.destination }
      : action,
  )

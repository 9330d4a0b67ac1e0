// Runs the preflight for every action. An action proposes its changes first, so that its preview shows the
// problems and a refusal leaves everything untouched. Any other write to a service is checked as it is sent.
import { getAffectedResources, type Action } from '#shared/actions/index.ts'
import { preventsStart } from '#shared/compose/planSummary.ts'
import type { ActionPreview, Advice } from '#shared/state/operation.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools, PinJournal } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { consequence, forService } from '#core/actions/previewText.ts'
import type { PreflightPass, Proposal } from '#core/actions/proposal.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  assertAccepted,
  assertNotStopped,
  createPreflightContext,
  getStorageFingerprint,
  listRisks,
  runPreflight,
  type PreflightResult,
} from '../preflight/index.ts'
import { nodeNames, replicaCount } from '../services/index.ts'
import { returnToNode, type PinStore } from '../storage/index.ts'
import type { ActionRegistry } from './actionRegistry.ts'
import { describeLostRollbacks } from './describeLostRollbacks.ts'
import { createPreviewLookup } from './previewImageLookup.ts'
import { ServiceWrites } from './serviceWrites.ts'

interface ActionGuardDeps {
  readonly actions: Pick<ActionRegistry, 'preview' | 'run'>
  readonly store: PinStore
  readonly journal: (connectionId: string) => PinJournal
}

export interface ActionGuard {
  preview(action: Action, context: ActionContext, isUndo?: boolean): Promise<ActionPreview>
  /** Throws if the action is certain to do harm that the user has not accepted. */
  run(action: Action, context: ActionContext): Promise<AcceptedAction>
}

export function createActionGuard({ actions, store, journal }: ActionGuardDeps): ActionGuard {
  const contextOf = (context: ActionContext) =>
    createPreflightContext(context, (serviceId) => store.location(context.tools.connection.id, serviceId))
  const previewLookup = createPreviewLookup()

  async function preview(action: Action, context: ActionContext, isUndo = false): Promise<ActionPreview> {
    const results: PreflightResult[] = []
    const preflight = async (proposal: Proposal): Promise<PreflightPass> => {
      const lookUpImage = (image: string) => previewLookup.lookUp(image, context)
      const result = await runPreflight(proposal, {
        ...(await contextOf(context)),
        lookUpImage,
        isPreview: true,
        isRevert: isUndo,
      })
      for (const { harm } of result.problems) if (harm?.kind === 'dataLoss' && harm.error) throw harm.error
      if (result.problems.some(({ harm }) => harm?.kind === 'outage' && harm.code === 'image.unresolved'))
        for (const { lookup } of result.services) previewLookup.expireSoon(lookup)
      results.push(result)
      return { willPin: () => false, pinNow: async () => {} }
    }
    const body = await actions.preview(action, { ...context, tools: { ...context.tools, preflight } })
    const all = results.flatMap(({ problems }) => problems)
    const problems = [...new Map(all.map((each) => [each.message, each])).values()]
    const risks = listRisks(problems)
    const dataRisks = [...(body.dataRisks ?? []), ...(risks.dataRisks ?? [])]
    const names = new Set(results.flatMap(({ services }) => services.map(({ name }) => name)))
    const warnings = problems.flatMap(({ harm, code, severity, message, hint, item }) => {
      if (harm !== undefined) return []
      const tone =
        severity === 'error' || preventsStart({ code }) ? 'bad' : severity === 'note' ? 'ok' : 'warn'
      const warning = consequence(tone, message, hint)
      return item !== null && names.has(item) ? forService(item, warning) : warning
    })
    const pinNotices = results.flatMap(({ assessments, nodes }) =>
      assessments
        .filter(({ needsPin }) => needsPin)
        .map(({ change, location }) =>
          consequence(
            'ok',
            `${change.name} will start on ${nodeNames(location.nodes, nodes)}, where its data is stored.`,
          ),
        ),
    )
    return {
      ...body,
      ...risks,
      consequences: [
        ...warnings,
        ...body.consequences.filter(({ text }) => !risks.outageRisks?.some((each) => each.text === text)),
        ...(dataRisks.length > 0 ? [] : pinNotices),
      ],
      ...(risks.outageRisks && { destructive: true }),
      // Hide the undo instructions in `note`, because an undo cannot recover the data.
      ...(dataRisks.length > 0 && { dataRisks, destructive: true, note: null }),
    }
  }

  async function run(action: Action, context: ActionContext): Promise<AcceptedAction> {
    const { engine, tools } = context
    const connectionId = tools.connection.id
    const consent = {
      isRule: tools.caller.ruleId !== undefined,
      acceptDataLoss: 'acceptDataLoss' in action && action.acceptDataLoss === true,
      acceptOutage: 'acceptOutage' in action && action.acceptOutage === true,
    }
    const resources =
      consent.isRule && !action.kind.startsWith('backup.') ? getAffectedResources([action]) : null
    if (resources !== null) assertNotStopped(resources, await tools.clusterState(context.signal))
    const pins = journal(connectionId)
    const results: PreflightResult[] = []
    const keepsCredentials = 'withRegistryAuth' in action && action.withRegistryAuth === false
    const credentialTools = keepsCredentials ? { ...tools, logins: async () => null } : tools
    const writes = new ServiceWrites(pins, credentialTools, async (proposal, each) => {
      const result = await runPreflight(proposal, await contextOf({ ...each, tools }))
      assertAccepted(result.problems, consent)
      results.push(result)
      return result
    })
    const preflight = (proposal: Proposal, step: Pick<ActionContext, 'engine' | 'signal'>) =>
      writes.propose(proposal, step)
    const endListeners: Required<AcceptedAction>['onEnd'][] = []
    let hasEnded = false
    const onOperationEnd: ActionTools['onOperationEnd'] = (listener) => {
      if (!hasEnded) endListeners.push(listener)
      return !hasEnded
    }
    const advice = new Map<string, Advice>()
    const addAdvice = (each: Advice): void => void advice.set(each.text, each)
    let accepted: AcceptedAction
    try {
      accepted = await actions.run(action, {
        ...context,
        engine: writes.guard(engine),
        tools: { ...tools, preflight, onOperationEnd, addAdvice },
      })
    } catch (error) {
      // The request may have taken effect, so the constraints stay until the services are running.
      for (const id of writes.pinned) pins.releaseLater(id)
      throw error
    }
    saveLocations(connectionId, results)
    const { follow } = accepted
    const guardSteps = (steps: StepTools): StepTools => ({
      ...steps,
      engine: async (signal): Promise<Engine> => writes.guard(await steps.engine(signal)),
    })
    const warnings = results
      .flatMap(({ problems }) => problems)
      .map(({ harm, message }) =>
        harm?.kind === 'dataLoss' ? `Data loss was accepted: ${message}` : message,
      )
    return {
      ...accepted,
      originalSpecs: writes.originalSpecs,
      follow:
        follow.kind === 'steps'
          ? { ...follow, run: (steps, signal) => follow.run(guardSteps(steps), signal) }
          : follow.kind === 'serviceConverges'
            ? { requestedSpecs: writes.requestedSpecs, ...follow }
            : follow,
      warnings: [...new Set([...accepted.warnings, ...warnings])],
      verify: async (steps, signal) => {
        await accepted.verify?.(steps, signal)
        for (const id of writes.pinned) await runToEnd(returnToNode(id, pins, steps, signal))
      },
      advice: () => [
        ...(accepted.advice?.() ?? []),
        ...describeLostRollbacks(results, writes.pinned),
        ...advice.values(),
      ],
      onEnd: (finalState, detail) => {
        for (const id of writes.pinned) pins.releaseLater(id)
        hasEnded = true
        for (const listener of [...endListeners, accepted.onEnd]) listener?.(finalState, detail)
      },
    }
  }

  function saveLocations(connectionId: string, results: readonly PreflightResult[]): void {
    for (const { change, location, risks } of results.flatMap(({ assessments }) => assessments)) {
      if (location.isAmbiguous === true || location.nodes.length === 0) continue
      const stopped = replicaCount(change.after) === 0
      store.saveLocation(connectionId, change.id, {
        nodes: !stopped && risks.length > 0 ? [] : location.nodes,
        ...(stopped && { stoppedWith: getStorageFingerprint(change.after) }),
      })
    }
  }

  return { preview, run }
}

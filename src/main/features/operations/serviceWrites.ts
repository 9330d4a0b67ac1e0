// Intercepts the requests with which one operation creates and updates services. It checks each write that
// the action did not propose, keeps services on the nodes that have their data, chooses their registry
// credentials and RabbitMQ's host name, and records the requested specs.
import { isDeepStrictEqual } from 'node:util'
import { withBrokerHostname } from '#shared/databases/rabbitMq.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PinJournal } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { PreflightPass, Proposal } from '#core/actions/proposal.ts'
import { trackRequestedSpec } from '#core/actions/requestedSpec.ts'
import { recordOf, textOf } from '#shared/util/json.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import type { Engine, EngineRequest, RequestedSpec } from '#core/docker/engine.ts'
import { updateService } from '#core/docker/api/services.ts'
import {
  rawSpec,
  readService,
  replicasOf,
  type RawService,
  type RawSpec,
} from '#core/state/read/rawService.ts'
import { assertCanRestart, getStorageFingerprint, type PreflightResult } from '../preflight/index.ts'
import { isPreviousTaskConstraint, toNewService, toSpecChange } from '../services/index.ts'
import { createUpdatePin, pinService } from '../storage/index.ts'
import {
  hasStoppedLabel,
  isStoppedSpec,
  readStoppedLocation,
  withoutStoppedLabels,
  withStoppedLocation,
} from '#core/state/read/stoppedSpec.ts'
import { UNUSED_ENGINE } from './actionRegistry.ts'
import { UpdateCredentials, type CredentialTools } from './updateCredentials.ts'

type Context = Pick<ActionContext, 'engine' | 'signal'>

interface PlannedPin {
  readonly dataNodes: readonly string[]
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly runningTask: string | undefined
}

export class ServiceWrites {
  /** The IDs of the services that have received a temporary placement constraint. */
  readonly pinned = new Set<string>()
  readonly requestedSpecs = new Map<string, RequestedSpec>()
  readonly originalSpecs = new Map<string, RawSpec>()
  readonly #journal: PinJournal
  readonly #check: (proposal: Proposal, context: Context) => Promise<PreflightResult>
  readonly #checked = new Set<string | null>()
  readonly #plannedPins = new Map<string, PlannedPin>()
  /** By service name. */
  readonly #hostnames = new Map<string | null, string>()
  readonly #credentials: UpdateCredentials
  #hasProposed = false
  #managesData = false
  #managesStack = false

  /** @param check runs the preflight, and throws if it refuses the change */
  constructor(
    journal: PinJournal,
    tools: CredentialTools,
    check: (proposal: Proposal, context: Context) => Promise<PreflightResult>,
  ) {
    this.#journal = journal
    this.#check = check
    this.#credentials = new UpdateCredentials(tools)
  }

  async propose(proposal: Proposal, context: Context): Promise<PreflightPass> {
    const { services } = await this.#runCheck(proposal, context)
    for (const { id } of services) this.#checked.add(id)
    this.#hasProposed = true
    this.#managesData ||= proposal.managesData === true
    this.#managesStack ||= proposal.managesStack === true
    return {
      willPin: (id) => this.#plannedPins.has(id),
      pinNow: async () => {
        const plans = [...this.#plannedPins]
        this.#plannedPins.clear()
        for (const [id, { dataNodes, nodes }] of plans) {
          this.pinned.add(id)
          await pinService(context.engine, id, dataNodes, { nodes, journal: this.#journal }, context.signal)
        }
      },
    }
  }

  guard(engine: Engine): Engine {
    if (engine === UNUSED_ENGINE) return engine
    return {
      ...engine,
      requestedSpecs: this.requestedSpecs,
      intercept: async (sent, signal) => {
        await this.#checkRestart(sent, { engine, signal })
        const checked = this.#addHostname(await this.#intercept(sent, { engine, signal }))
        const request = await this.#credentials.apply(checked, signal)
        await this.#record(request, { engine, signal })
        return request
      },
    }
  }

  #addHostname(request: EngineRequest): EngineRequest {
    const hostname =
      findUpdatedService(request) && this.#hostnames.get(textOf(recordOf(request.body)['Name']))
    return hostname
      ? { ...request, body: withBrokerHostname(rawSpec.parse(request.body), hostname) }
      : request
  }

  /** Checks the starts that the preflight misses: after this operation's own stop, or in an action that manages data. */
  async #checkRestart({ replacedSpec, body }: EngineRequest, { engine, signal }: Context): Promise<void> {
    if (replacedSpec?.Mode?.Replicated?.Replicas !== 0) return
    const after = rawSpec.parse(body)
    const original = this.originalSpecs.get(after.Name)
    const wasRunning = original !== undefined && replicasOf(original) !== 0
    if (replicasOf(after) !== 0 && (wasRunning || this.#managesData))
      await assertCanRestart(after, engine, signal)
  }

  /** Runs before the request is sent, because its response can be lost. */
  async #record(request: EngineRequest, { engine, signal }: Context): Promise<void> {
    const body = recordOf(request.body)
    if (request.path === '/services/create')
      this.requestedSpecs.set(textOf(body['Name']), trackRequestedSpec(body, null))
    const reference = findUpdatedService(request)
    if (reference === undefined) return
    const read = () => readService(engine, decodeURIComponent(reference), signal)
    const before = request.replacedSpec ?? (await read()).Spec
    const spec = (request.query?.['rollback'] === undefined ? null : (await read()).PreviousSpec) ?? body
    const name = textOf(before['Name'])
    if (!this.originalSpecs.has(name)) this.originalSpecs.set(name, rawSpec.parse(before))
    const version = Number(request.query?.['version'])
    this.requestedSpecs.set(name, trackRequestedSpec(spec, before, version))
  }

  async #runCheck(proposal: Proposal, context: Context): Promise<PreflightResult> {
    const result = await this.#check(proposal, context)
    this.#credentials.recordLookups(result.services)
    for (const { item, hostname } of result.problems) if (hostname) this.#hostnames.set(item, hostname)
    for (const { serviceId, nodes, runningTask } of result.problems.flatMap(({ pin }) => pin ?? []))
      this.#plannedPins.set(serviceId, { dataNodes: nodes, nodes: result.nodes, runningTask })
    for (const { change, location, needsPin } of result.assessments)
      if (needsPin)
        this.#plannedPins.set(change.id, {
          dataNodes: location.nodes,
          nodes: result.nodes,
          runningTask: location.taskId,
        })
    return result
  }

  async #intercept(sent: EngineRequest, context: Context): Promise<EngineRequest> {
    const request = this.#managesStack ? sent : await updateStoppedLabels(sent, context)
    // After a proposal, any other new service is one of the action's helpers, such as a canary or a test job.
    if (request.path === '/services/create' && !this.#hasProposed) {
      const spec = rawSpec.parse(request.body)
      await this.#runCheck({ services: [{ ...toNewService(spec.Name, spec), lookup: null }] }, context)
    }
    const reference = findUpdatedService(request)
    if (reference === undefined || (this.#checked.has(reference) && !this.#plannedPins.has(reference)))
      return request
    const service = await readService(context.engine, decodeURIComponent(reference), context.signal)
    // Docker rejects this request, and the caller then builds a new one.
    if (service.Version.Index !== request.query?.['version']) return request
    const isRollback = request.query['rollback'] !== undefined
    const after = (isRollback ? service.PreviousSpec : null) ?? rawSpec.parse(request.body)
    const change = { ...toSpecChange(service, after), isRollback, mayMove: isRollback }
    const changesTasks = change.restarts || replicasOf(after) !== replicasOf(service.Spec)
    if (!this.#checked.has(service.ID)) {
      await this.#runCheck({ services: [change], managesData: this.#managesData }, context)
      // Later writes finish or revert this one, so they must not be refused.
      if (changesTasks) this.#checked.add(service.ID)
    }
    const pin = this.#plannedPins.get(service.ID)
    const needsPin = changesTasks || this.pinned.has(service.ID) || !hasSameNodes(service.Spec, after)
    return pin !== undefined && needsPin ? this.#addPin(request, service, after, pin, context) : request
  }

  /** Pins the current spec first, so that the service also stays on its nodes if Docker rolls back. */
  async #addPin(
    request: EngineRequest,
    service: RawService,
    after: RawSpec,
    { dataNodes, nodes, runningTask }: PlannedPin,
    { engine, signal }: Context,
  ): Promise<EngineRequest> {
    const { ID: id } = service
    const withPin = createUpdatePin(service, after, { dataNodes, nodes, runningTask }, this.#journal)
    this.pinned.add(id)
    const body = withPin(service.Spec)
    // An update that changes nothing would resume a paused rollout.
    if (hasSameNodes(service.Spec, body)) return { ...request, body: withPin(after) }
    const query = { version: service.Version.Index, registryAuthFrom: 'spec' }
    await updateService(engine, id, body, signal, { query, about: request.about })
    const { Version, Spec } = await readService(engine, id, signal)
    return {
      ...request,
      query: { ...request.query, version: Version.Index },
      body: withPin(after),
      replacedSpec: Spec,
    }
  }
}

const findUpdatedService = ({ path }: EngineRequest): string | undefined =>
  /^\/services\/([^/]+)\/update$/.exec(path)?.[1]

/**
 * Removes the labels of a stopped stack from a service that was started separately. Otherwise, the service would
 * count as stopped whenever it has 0 replicas, as during a backup.
 */
async function updateStoppedLabels(
  request: EngineRequest,
  { engine, signal }: Context,
): Promise<EngineRequest> {
  const reference = findUpdatedService(request)
  if (reference === undefined || !hasStoppedLabel(recordOf(request.body))) return request
  const after = rawSpec.parse(request.body)
  const { ID: id, Spec: before } = await readService(engine, decodeURIComponent(reference), signal)
  const isOutdated = !isStoppedSpec(after) || (hasStoppedLabel(before) && !isStoppedSpec(before))
  if (isOutdated) return { ...request, body: withoutStoppedLabels(after) }
  const location = readStoppedLocation(id, after)
  if (location === null || getStorageFingerprint(before) === getStorageFingerprint(after)) return request
  // The data may be moving, so the location must not match again if the change is reverted.
  return { ...request, body: withStoppedLocation(after, { ...location, stoppedWith: '' }) }
}

function hasSameNodes(one: RawSpec, other: RawSpec): boolean {
  const [a, b] = [one, other].map((spec) =>
    constraintsOf(spec).filter((each) => !isPreviousTaskConstraint(each)),
  )
  return isDeepStrictEqual(a?.toSorted(), b?.toSorted())
}

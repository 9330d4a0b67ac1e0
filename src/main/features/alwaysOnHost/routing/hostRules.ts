// A stored copy of the always-on host's rules. Lists, stack plans, the duplicate check and Forget host need them
// while the host is away.
import { z } from 'zod'
import { automationState, type AutomationState } from '#shared/state/automation.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { firstOf } from '#shared/util/streams.ts'
import type { DataMove } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Core } from '#core/core.ts'
import { storedDocument } from '#core/store/database.ts'
import { actionsAfterMove } from '../../automation/index.ts'
import type { HostLink } from './hostLink.ts'
import { followHost } from './hostStreams.ts'

const clusterRules = z.object({
  rules: z.array(automationState),
  followsLabels: z.boolean(),
  /** Rules that were sent without a response, so the host may have them. */
  unconfirmed: z.array(z.object({ key: z.string(), at: z.number() })),
})
type ClusterRules = z.infer<typeof clusterRules>

const NO_RULES: ClusterRules = { rules: [], followsLabels: false, unconfirmed: [] }
/** No rule has this ID, so the host sends no run history. */
const WITHOUT_RUNS = { runsOf: 'none' }
/** The host can still be saving a rule for this long after the connection was lost. */
const SAVE_TIMEOUT_MS = 15_000

export class HostRules {
  readonly #core: Core
  readonly #link: HostLink
  readonly #document
  #isStarted = false

  constructor(core: Core, link: HostLink) {
    this.#core = core
    this.#link = link
    this.#document = storedDocument(core.store.database, 'host rules', z.record(z.string(), clusterRules))
  }

  /** Keeps the copy current from now on. */
  start(): void {
    if (this.#isStarted) return
    this.#isStarted = true
    const followed = new Set<string>()
    const followNewClusters = (): void => {
      for (const { localId: connectionId } of this.#link.clusters()) {
        if (followed.has(connectionId)) continue
        followed.add(connectionId)
        followHost(
          this.#link,
          {
            connectionId,
            signal: this.#core.work.signal,
            remote: (client, id, signal) =>
              client.automation.watch({ connectionId: id, ...WITHOUT_RUNS }, { signal }),
          },
          (item) => item && this.#accept(connectionId, item),
        )
      }
    }
    this.#link.onChange(followNewClusters)
    followNewClusters()
  }

  /** The rules have the host's connection ID and destination names. */
  get(connectionId: string): ClusterRules {
    const remoteId = this.#link.remoteId(connectionId)
    return (remoteId === null ? undefined : this.#document.read()?.[remoteId]) ?? NO_RULES
  }

  has(connectionId: string): boolean {
    return this.get(connectionId) !== NO_RULES
  }

  async refresh(connectionId: string): Promise<ClusterRules> {
    const item = await this.#link.call(connectionId, (client, id) =>
      firstOf(client.automation.watch({ connectionId: id, ...WITHOUT_RUNS })),
    )
    this.#accept(connectionId, item)
    return this.get(connectionId)
  }

  setUnconfirmed(connectionId: string, key: string, isUnconfirmed: boolean): void {
    const others = this.get(connectionId).unconfirmed.filter((each) => each.key !== key)
    this.#save(connectionId, { unconfirmed: isUnconfirmed ? [...others, { key, at: Date.now() }] : others })
  }

  /** Points the host's backup rules at a moved volume. Returns a warning if they may still name the old one. */
  async followMove(connectionId: string, move: DataMove): Promise<string[]> {
    if (this.#link.remoteId(connectionId) === null) {
      const marker = this.#link.findMarker(connectionId)
      return marker === null
        ? []
        : [`If a backup rule on ${marker.name} names the volume ${move.from}, update it there.`]
    }
    try {
      await this.#link.call(connectionId, (client, id) =>
        client.automation.followMove({ ...move, nodes: [...move.nodes], connectionId: id }),
      )
      return []
    } catch (error) {
      const known = this.get(connectionId)
      const names = known.rules.flatMap(({ name, actions }) =>
        actionsAfterMove(actions, move) === actions ? [] : `“${name}”`,
      )
      if (known !== NO_RULES && names.length === 0) return []
      return [
        `The backup rules on ${this.#link.name} were not updated, and may still back up the old ${move.from}. ${errorMessage(error)} Edit ${names.length === 0 ? 'them' : formatList(names)} on the Automation page.`,
      ]
    }
  }

  #accept(
    connectionId: string,
    { rules, followsLabels }: { rules: AutomationState[]; followsLabels: boolean },
  ): void {
    this.#save(connectionId, {
      // Command output can be large and private, so it stays on the host.
      rules: rules.map((rule) => ({
        ...rule,
        last: rule.last && { ...rule.last, log: [], results: undefined },
      })),
      followsLabels,
      unconfirmed: this.get(connectionId).unconfirmed.filter(({ at }) => Date.now() - at < SAVE_TIMEOUT_MS),
    })
  }

  #save(connectionId: string, changes: Partial<ClusterRules>): void {
    const remoteId = this.#link.remoteId(connectionId)
    if (remoteId === null) return
    const kept = Object.entries(this.#document.read() ?? {}).filter(([id]) => this.#link.localId(id) !== null)
    this.#document.write({
      ...Object.fromEntries(kept),
      [remoteId]: { ...this.get(connectionId), ...changes },
    })
  }
}

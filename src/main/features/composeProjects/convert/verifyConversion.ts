// Records which ports and routes of a project respond, and checks that they respond again from the stack.
import { AppError } from '#shared/errors.ts'
import { CHECK_LABEL } from '#shared/network/siteCheckUrls.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { SiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import type { Step } from '#core/actions/steps.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import type { Target } from './listTargets.ts'
import { RANK, type Probe } from './probeFromNode.ts'

const START_TIMEOUT_MINUTES = 5
const POLL_INTERVAL_MS = 2000
const PARALLEL_PROBES = 3

export function verifyConversion(
  listTargets: (tools: StepTools, signal: AbortSignal) => Promise<Target[]>,
  probe: (target: Probe, signal: AbortSignal) => Promise<{ rank: number; text: string }>,
) {
  const expected: Array<Target & { rank: number }> = []
  const silent: string[] = []
  let hasRecorded = false

  async function record(target: Target, signal: AbortSignal): Promise<void> {
    let best = { ...target, ...(await probe(target, signal)) }
    if (target.url !== undefined) return void (best.rank > RANK.noRoute && expected.push(best))
    // An open port proves little, because a proxy in front of the app could now respond with 502.
    for (const scheme of target.isDatabase === true ? [] : ['http', 'https']) {
      if (best.rank === RANK.ok) break
      const request = { ...target, url: `${scheme}://localhost:${target.port}` }
      const response = await probe(request, signal)
      if (response.rank > RANK.none) best = { ...request, ...response }
    }
    if (best.rank === RANK.none) silent.push(target.name)
    else expected.push(best)
  }

  const recordStep: Step = {
    title: 'Record which ports and routes respond',
    async *run(tools, signal) {
      yield { detail: 'Connecting from the node' }
      try {
        await forEachConcurrent(await listTargets(tools, signal), PARALLEL_PROBES, (each) =>
          record(each, signal),
        )
      } catch (cause) {
        if (signal.aborted) return { state: 'stopped' }
        throw new AppError(
          'host.commandFailed',
          `Swarmdeck could not check the project’s ports, so it stopped nothing. ${errorMessage(cause)}`,
          {
            hint: `Try again. To convert a service without this check, add ${CHECK_LABEL}=false under deploy.labels.`,
            cause,
          },
        )
      }
      hasRecorded = true
      return expected.length === 0
        ? { state: 'skipped', detail: 'No port or route responds' }
        : { state: 'done', detail: formatList(expected.map(({ name }) => name)) }
    },
  }

  const verify: SiteGuard = async function* (signal) {
    const failures = new Map(expected.map((each) => [each, each.name]))
    let reported = ''
    for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
      await forEachConcurrent([...failures.keys()], PARALLEL_PROBES, async (each) => {
        const { rank, text } = await probe(each, signal).catch(() => ({
          rank: RANK.none,
          text: 'could not be checked',
        }))
        if (rank >= each.rank) failures.delete(each)
        else failures.set(each, `${each.name} (${text})`)
      })
      if (signal.aborted) break
      if (failures.size === 0 && silent.length > 0)
        return {
          state: 'converged',
          isUnverified: true,
          detail: `Swarmdeck did not check ${formatList(silent)}, which did not respond under Compose`,
        }
      if (expected.length === 0)
        return {
          state: 'converged',
          isUnverified: true,
          detail: 'Swarmdeck found no port or route to check, so test the app yourself',
        }
      if (failures.size === 0) return { state: 'converged', detail: 'The ports and routes respond as before' }
      const list = formatList([...failures.values()])
      if (attempt.elapsedMs() > START_TIMEOUT_MINUTES * 60_000)
        return {
          state: 'failed',
          detail: `The stack runs, but ${list} did not respond as before within ${START_TIMEOUT_MINUTES} minutes. Check its logs, or undo this deploy to return to Compose`,
        }
      if (list !== reported) yield `Waiting for ${(reported = list)}`
    }
    return { state: 'stopped', detail: 'Stopped before all ports and routes responded' }
  }
  return { recordStep, verify, hasRecorded: () => hasRecorded }
}

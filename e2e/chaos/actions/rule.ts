// Runs one of two backup rules, and creates it on first use. `nightly` names its volume, so it has to follow moves.
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Random } from '../random.ts'
import type { Action, BackupRequest, Context } from '../step.ts'
import { DESTINATION, OPERATION_TIMEOUT_S, type Outcome, type Swarmdeck } from '../swarmdeck.ts'
import { STACK, workloadNames } from '../workloads.ts'
import { sourceOf } from './backup.ts'

const requests: readonly BackupRequest[] = [
  { owner: 'nightly', workloads: ['pinned', 'db'], keep: 2 },
  { owner: 'hourly', workloads: workloadNames, keep: 1 },
]
/** February 29: in effect, the rules run only when the test starts them. */
const SCHEDULE = '0 3 29 2 *'

const ruleState = z.object({
  id: z.string(),
  name: z.string(),
  last: z.object({ id: z.number(), outcome: z.string(), detail: z.string() }).nullish(),
})
type RuleState = z.infer<typeof ruleState>

export function rule(random: Random): Action {
  const backup = random.pick(requests)
  return {
    description: `run the ${backup.owner} rule (keep ${backup.keep})`,
    async run(context) {
      const outcome = await runRule(context, backup).catch((error: unknown): Outcome => ({
        status: 'interrupted',
        detail: String(error),
      }))
      return { outcome, backup }
    },
  }
}

async function runRule(context: Context, request: BackupRequest): Promise<Outcome> {
  const { swarmdeck } = context
  const before = (await findRule(swarmdeck, request.owner)) ?? (await createRule(context, request))
  await swarmdeck.data('POST', `/api/automation/${before.id}/run`, {})
  const deadline = Date.now() + OPERATION_TIMEOUT_S * 1000
  while (Date.now() < deadline) {
    await sleep(500)
    const last = (await findRule(swarmdeck, request.owner))?.last
    if (last && last.id !== before.last?.id && last.outcome !== 'running')
      return { status: last.outcome === 'done' ? 'succeeded' : 'failed', detail: last.detail }
  }
  return { status: 'stuck', detail: `The run did not finish within ${OPERATION_TIMEOUT_S} s.` }
}

async function findRule(swarmdeck: Swarmdeck, name: string): Promise<RuleState | undefined> {
  const rules = z.array(ruleState).parse(await swarmdeck.data('GET', '/api/automation'))
  return rules.find((each) => each.name === name)
}

async function createRule(
  { swarmdeck, tasks }: Context,
  { owner, workloads, keep }: BackupRequest,
): Promise<RuleState> {
  const data =
    workloads.length === workloadNames.length
      ? { sources: [], stack: STACK, meanwhile: 'stop' }
      : { sources: workloads.map((workload) => sourceOf(workload, tasks)), meanwhile: 'pause' }
  const actions = [{ kind: 'backup.create', ...data, destination: DESTINATION, keep: { copies: keep } }]
  return ruleState.parse(
    await swarmdeck.data('POST', '/api/automation', { name: owner, schedule: SCHEDULE, actions }),
  )
}

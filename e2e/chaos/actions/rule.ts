// Runs the backup rule `nightly` or `hourly`, and creates the rule first if necessary. `nightly` refers to a
// volume by name, so Swarmdeck must update that rule when the data moves to another volume.
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { DESTINATION } from '../destination.ts'
import type { Random } from '../random.ts'
import type { Action, BackupRequest, Context } from '../step.ts'
import { OPERATION_TIMEOUT_S, type Outcome, type Swarmdeck } from '../swarmdeck.ts'
import { STACK, workloadNames } from '../workloads.ts'
import { presetSources } from './backup.ts'

const requests: readonly BackupRequest[] = [
  { owner: 'nightly', workloads: ['pinned', 'db'], keep: 2 },
  { owner: 'hourly', workloads: workloadNames, keep: 1 },
]
/** This schedule fires only on February 29, so in practice the rules run only when the test starts them. */
export const MANUAL_SCHEDULE = '0 3 29 2 *'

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
      const { swarmdeck } = context
      try {
        const { id } = (await findRule(swarmdeck, backup.owner)) ?? (await createRule(context, backup))
        return { outcome: await runRuleNow(swarmdeck, id), backup }
      } catch (error) {
        return { outcome: interrupted(error), backup }
      }
    },
  }
}

const interrupted = (error: unknown): Outcome => ({ status: 'interrupted', detail: String(error) })

export const runRuleNow = (swarmdeck: Swarmdeck, id: string): Promise<Outcome> =>
  runRule(swarmdeck, id).catch(interrupted)

async function runRule(swarmdeck: Swarmdeck, id: string): Promise<Outcome> {
  const before = await findRule(swarmdeck, id)
  await swarmdeck.data('POST', `/api/automation/${id}/run`, {})
  const deadline = Date.now() + OPERATION_TIMEOUT_S * 1000
  while (Date.now() < deadline) {
    await sleep(500)
    const last = (await findRule(swarmdeck, id))?.last
    if (last && last.id !== before?.last?.id && last.outcome !== 'running')
      return { status: last.outcome === 'done' ? 'succeeded' : 'failed', detail: last.detail }
  }
  return { status: 'stuck', detail: `The run did not finish within ${OPERATION_TIMEOUT_S} s.` }
}

export async function findRule(swarmdeck: Swarmdeck, nameOrId: string): Promise<RuleState | undefined> {
  const rules = z.array(ruleState).parse(await swarmdeck.data('GET', '/api/automation'))
  return rules.find(({ name, id }) => name === nameOrId || id === nameOrId)
}

async function createRule(context: Context, { owner, workloads, keep }: BackupRequest): Promise<RuleState> {
  const data =
    workloads.length === workloadNames.length
      ? { sources: [], stack: STACK, meanwhile: 'stop' }
      : { sources: (await Promise.all(workloads.map((each) => presetSources(each, context)))).flat() }
  const actions = [{ kind: 'backup.create', ...data, destination: DESTINATION, keep: { copies: keep } }]
  return ruleState.parse(
    await context.swarmdeck.data('POST', '/api/automation', {
      name: owner,
      schedule: MANUAL_SCHEDULE,
      actions,
    }),
  )
}

// REST: rules that run actions by themselves.
import { z } from 'zod'
import { action } from '../../shared/actions/index.ts'
import type { AutomationRule } from '../../shared/model/automation.ts'
import { AppError } from '../../shared/errors.ts'
import { checked, chosenConnection, created, data, type RestRequest, type Route } from './restRoute.ts'

const path = '/api/automation'
const here = Intl.DateTimeFormat().resolvedOptions().timeZone

const draft = z.object({
  name: z.string(),
  /** As in `weekdays at 8`, or cron. */
  schedule: z.string().optional(),
  timeZone: z.string().default(here),
  catchUp: z.boolean().optional(),
  /** Id of an alert's rule, in place of a schedule. */
  alert: z.string().optional(),
  /** New commits, in place of a schedule. */
  commits: z.literal(true).optional(),
  actions: z.array(action).min(1),
  overlap: z.enum(['skip', 'wait']).optional(),
})
const change = draft
  .pick({ name: true, actions: true, overlap: true })
  .extend({ on: z.boolean() })
  .partial()
  .refine((fields) => Object.keys(fields).length > 0, {
    path: ['on'],
    message: 'Give at least one of on, name, actions and overlap.',
  })

export const automationRoutes: readonly Route[] = [
  {
    method: 'GET',
    path,
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      const { signal } = request
      for await (const { rules } of request.client.automation.watch({ connectionId }, { signal }))
        return data(rules)
      throw new AppError('cancelled', 'It was cancelled.')
    },
  },
  {
    method: 'POST',
    path,
    run: async (request) => {
      const { schedule, timeZone, catchUp, alert, commits, ...rest } = checked(draft, request.body)
      const connectionId = await chosenConnection(request)
      const when = await whenOf(request, { schedule, timeZone, catchUp, alert, commits })
      return created(await request.client.automation.add({ ...rest, connectionId, on: true, when }))
    },
  },
  {
    method: 'PATCH',
    path: `${path}/:rule`,
    run: async ({ client, param, body }) =>
      data(await client.automation.change({ id: param('rule'), to: checked(change, body) })),
  },
  {
    method: 'DELETE',
    path: `${path}/:rule`,
    run: async ({ client, param }) => data(await client.automation.remove({ id: param('rule') })),
  },
  {
    method: 'POST',
    path: `${path}/:rule/run`,
    run: async ({ client, param }) => data(await client.automation.run({ id: param('rule') })),
  },
]

async function whenOf(
  { client, signal }: Pick<RestRequest, 'client' | 'signal'>,
  {
    schedule,
    timeZone,
    catchUp = true,
    alert,
    commits,
  }: Omit<z.infer<typeof draft>, 'name' | 'actions' | 'overlap'>,
): Promise<AutomationRule['when']> {
  if (alert !== undefined) return { kind: 'alert', rule: alert }
  if (commits === true) return { kind: 'commit' }
  if (schedule === undefined)
    throw new AppError('input.invalid', 'Say when: schedule, alert or commits.', { field: 'schedule' })
  const { next: _, ...read } = await client.automation.readSchedule({ schedule, timeZone }, { signal })
  return { kind: 'schedule', ...read, catchUp }
}

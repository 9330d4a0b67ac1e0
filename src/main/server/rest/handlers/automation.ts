// The REST API describes a rule's trigger with top-level fields. These handlers convert them to the rule's
// `when` object.
import { z } from 'zod'
import { action, type Action } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { loadTrigger, type AutomationRule, type AutomationRun } from '#shared/state/automation.ts'
import { atField, waitFromQuery, waitQuery } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

const localTimeZone = Intl.DateTimeFormat().resolvedOptions().timeZone

const trigger = z
  .object({
    /** A plain-English schedule such as `weekdays at 8`, or a cron expression. */
    schedule: z.string(),
    timeZone: z.string(),
    catchUp: z.boolean(),
    /** The id or name of an alert rule. */
    alert: z.string(),
    commits: z.literal(true),
    /** An autoscaling trigger. If `service` is set, the rule gets a single action that scales that service. */
    load: z
      .object({
        service: z.string().min(1),
        figure: loadTrigger.shape.figure,
        target: loadTrigger.shape.target,
        min: loadTrigger.shape.min,
        max: loadTrigger.shape.max,
      })
      .partial(),
  })
  .partial()
type Trigger = z.infer<typeof trigger>

const fields = trigger.extend({
  name: z.string().optional(),
  on: z.boolean().optional(),
  actions: z.array(action).min(1).optional(),
  overlap: z.enum(['skip', 'wait']).optional(),
})
const draft = fields.extend({ name: z.string() })
const change = fields.refine((given) => Object.keys(given).length > 0, {
  path: ['on'],
  message: 'Specify at least one field to change.',
})

export const add: Handler = {
  query: connectionQuery,
  body: draft,
  status: 201,
  result: contract.automation.add.output,
  async run(request) {
    const body = parseInput(draft, request.body)
    const { name, on = true, overlap = 'skip' } = body
    const connectionId = await resolveConnection(request)
    const when = await readTrigger(request, body)
    if (when === undefined)
      throw invalid('schedule', 'Specify a trigger: “schedule”, “alert”, “commits” or “load”.')
    const actions = readActions(body, when)
    if (actions === undefined)
      throw when.kind === 'load'
        ? invalid('load.service', 'Specify the service to scale.')
        : invalid('actions', 'Specify at least one action.')
    const rule = { connectionId, name, on, when, actions, overlap }
    return data(await request.client.automation.add(rule).catch(rethrowAtRestField))
  },
}

export const update: Handler = {
  body: change,
  result: contract.automation.get.output,
  async run(request) {
    const body = parseInput(change, request.body)
    const { name, on, overlap } = body
    const hasTrigger = Object.keys(trigger.shape).some((key) => key in body)
    const when = hasTrigger ? await changeTrigger(request, body) : undefined
    const actions = readActions(body, when)
    const to = {
      ...(name !== undefined && { name }),
      ...(on !== undefined && { on }),
      ...(overlap !== undefined && { overlap }),
      ...(when !== undefined && { when }),
      ...(actions !== undefined && { actions }),
    }
    await request.client.automation.change({ id: request.param('id'), to }).catch(rethrowAtRestField)
    return data(await getRule(request))
  },
}

export const listRuns: Handler = {
  result: contract.automation.runs.output.shape.runs,
  async run(request) {
    const { id: ruleId, connectionId } = await getRule(request)
    const { client, signal } = request
    return data((await client.automation.runs({ connectionId, ruleId }, { signal })).runs)
  },
}

export const start: Handler = {
  query: waitQuery,
  result: contract.automation.run.output,
  async run(request) {
    const { client, param, signal } = request
    const { seconds: waitSeconds } = waitFromQuery(request)
    const run = await client.automation.run({ id: param('id'), waitSeconds }, { signal })
    if (run.outcome === 'done' || (run.outcome === 'running' && waitSeconds === 0)) return data(run)
    throw new RunError(run, waitSeconds)
  },
}

/** A run that did not succeed. The response includes the run as `data`. */
class RunError extends AppError {
  readonly data: AutomationRun

  constructor(run: AutomationRun, waitSeconds: number) {
    const { id, ruleId, ruleName, outcome, detail } = run
    const result =
      outcome === 'running'
        ? `is still running after ${waitSeconds} s.`
        : `${outcome === 'failed' ? 'failed' : 'was skipped'}: ${detail}`
    super(errorCodeOf(run), `The rule “${ruleName}” ${result}`, {
      hint: `GET /api/automation/${ruleId}/runs lists the rule’s runs and their logs.`,
      details: { run: id },
    })
    this.data = run
  }
}

function errorCodeOf({ outcome, code }: AutomationRun): ErrorCode {
  if (outcome === 'running') return 'timeout'
  if (code === 'interrupted') return 'cancelled'
  return outcome === 'failed' ? 'operation.failed' : 'engine.conflict'
}

const invalid = (field: string, message: string): AppError =>
  new AppError('input.invalid', message, { field })

const getRule = ({ client, param, signal }: RestRequest) =>
  client.automation.get({ id: param('id') }, { signal })

function rethrowAtRestField(error: unknown): never {
  throw error instanceof AppError && error.field === 'when.rule' ? atField(error, 'alert') : error
}

/**
 * Converts the trigger fields of a request body to a rule's `when` object. Omitted settings are taken from
 * `current`. Returns undefined if there is no trigger to set or update.
 */
async function readTrigger(
  { client, signal }: RestRequest,
  body: Trigger,
  current?: AutomationRule['when'],
): Promise<AutomationRule['when'] | undefined> {
  const [first, second] = (['schedule', 'alert', 'commits', 'load'] as const).filter((key) => key in body)
  // For backward compatibility, a request that creates a rule may name several triggers. Only one is used, in
  // this order of precedence: `alert`, `commits`, `schedule`.
  if (second !== undefined && (current !== undefined || 'load' in body))
    throw invalid(second, `Specify either “${first}” or “${second}”, not both.`)
  if (body.alert !== undefined) return { kind: 'alert', rule: body.alert }
  if (body.commits !== undefined) return { kind: 'commit' }
  if (body.load !== undefined) {
    const { service: _, ...limits } = body.load
    const base = current?.kind === 'load' ? current : { kind: 'load', figure: 'cpu' }
    return parseInput(z.object({ load: loadTrigger }), { load: { ...base, ...limits } }).load
  }
  const currentSchedule = current?.kind === 'schedule' ? current : undefined
  const {
    timeZone = currentSchedule?.timeZone ?? localTimeZone,
    catchUp = currentSchedule?.catchUp ?? true,
  } = body
  // Parse an interval schedule again if the time zone changes, because its start date depends on the time
  // zone.
  const mustReparseInterval = currentSchedule?.interval !== undefined && timeZone !== currentSchedule.timeZone
  const text = body.schedule ?? (mustReparseInterval ? currentSchedule.words : undefined)
  if (text === undefined) return currentSchedule && { ...currentSchedule, timeZone, catchUp }
  const { next: _, ...schedule } = await client.automation.readSchedule(
    { schedule: text, timeZone },
    { signal },
  )
  return { kind: 'schedule', ...schedule, catchUp, ...(currentSchedule?.once === true && { once: true }) }
}

async function changeTrigger(request: RestRequest, body: Trigger): Promise<AutomationRule['when']> {
  const when = await readTrigger(request, body, (await getRule(request)).when)
  const setting = (['timeZone', 'catchUp'] as const).find((key) => key in body)
  if (when === undefined || (when.kind !== 'schedule' && setting !== undefined))
    throw invalid(setting ?? 'schedule', `“${setting}” applies only to rules with a schedule.`)
  return when
}

function readActions(
  { load, actions }: z.infer<typeof fields>,
  when: AutomationRule['when'] | undefined,
): Action[] | undefined {
  if (load?.service === undefined || when?.kind !== 'load') return actions
  if (actions !== undefined) throw invalid('actions', 'Specify either “load.service” or “actions”, not both.')
  return [{ kind: 'service.scale', service: load.service, replicas: when.min }]
}

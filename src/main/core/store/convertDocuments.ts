// The migration to format 29. It imports no schema or default, so that changes to them cannot alter it.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'

/** Leaves a row unchanged if it is damaged or already current. */
export function convertDocuments(database: DatabaseSync): void {
  // The first releases stored only the text `why` of a run.
  database.exec(`
    UPDATE automation_runs SET document = json_set(document, '$.trigger', CASE
      WHEN document ->> 'commit' IS NOT NULL THEN 'commit'
      WHEN document ->> 'why' = 'schedule' THEN 'schedule'
      WHEN document ->> 'why' = 'schedule, late' THEN 'catchUp'
      WHEN document ->> 'why' = 'by hand' THEN 'manual'
      ELSE 'unknown'
    END) WHERE iif(json_valid(document), document ->> 'trigger' IS NULL, FALSE);
  `)
  // An installation with connections and no saved alert rules has used the original names.
  database.exec(`
    INSERT OR IGNORE INTO alert_settings SELECT 1, '{"rules":[],"channels":[],"offered":[]}'
    WHERE EXISTS (SELECT 1 FROM connections);
  `)
  convertRows(database, 'alert_settings', alertSettings)
  convertRows(database, 'setups', setup)
}

function convertRows(database: DatabaseSync, table: string, conversion: z.ZodType): void {
  const update = database.prepare(`UPDATE ${table} SET document = ? WHERE rowid = ?`)
  const rows = database
    .prepare(`SELECT rowid AS row, document FROM ${table} WHERE json_valid(document)`)
    .all()
  for (const { row = null, document } of rows) {
    const { success, data } = conversion.safeParse(JSON.parse(String(document)))
    if (success) update.run(JSON.stringify(data), row)
  }
}

const rule = (id: string, name: string, when: object, minutes: number, on = true) => ({
  id,
  name,
  when,
  minutes,
  on,
  only: [],
  remindHours: id === 'automation' ? 24 : 0,
})
const onFindings = (...findings: string[]) => ({ kind: 'finding', findings })
const above = (figure: string, over: number, of = 'node') => ({ kind: 'figure', of, figure, over })

/** The default rules of format 21. Their names stay, because webhooks receive them and the alert history uses them. */
const ORIGINAL_RULES = [
  rule('quorum', 'Quorum lost', onFindings('quorumLost'), 0),
  rule('away', 'Cluster out of reach', { kind: 'away' }, 2),
  rule('node', 'Node down', onFindings('nodeDown', 'managerUnreachable'), 1),
  rule('service', 'Service down', onFindings('serviceDown'), 1),
  rule('crash', 'Service crash looping', onFindings('crashLooping'), 0),
  rule('replicas', 'Service short of replicas', onFindings('serviceDegraded'), 5),
  rule('update', 'Update stopped', onFindings('updatePaused'), 0),
  rule('disk', 'Disk filling', above('disk', 85), 5),
  rule('memory', 'Short of memory', onFindings('memoryFull', 'memoryNearLimit', 'outOfMemory'), 0),
  rule('certificate', 'Certificate ends', onFindings('certificateEnds'), 0),
  rule('clock', 'Clock is wrong', onFindings('clockApart'), 0, false),
  rule('throttled', 'Slowed down by a CPU limit', onFindings('throttled'), 10, false),
  rule('cpu', 'CPU busy', above('cpu', 90), 10, false),
  rule('network', 'Network between nodes broken', onFindings('networkBroken'), 0),
  rule('deploy', 'Deploy failed', { kind: 'failed', what: 'deploy' }, 0),
  rule('operation', 'Operation failed', { kind: 'failed', what: 'operation' }, 0, false),
  rule('automation', 'Automation failed', { kind: 'failed', what: 'automation' }, 0),
  rule('serviceMemory', 'Service short of memory', above('memory', 90, 'service'), 10, false),
  rule('serviceCpu', 'Service busy', above('cpu', 90, 'service'), 10, false),
]
const ORIGINAL_IDS = ORIGINAL_RULES.map(({ id }) => id)

const alertSettings = z
  .looseObject({
    rules: z.array(z.looseObject({ id: z.string(), on: z.boolean(), channels: z.array(z.string()) })),
    channels: z.array(z.looseObject({ id: z.string() })),
    /** Format 10 had 13 default rules, and did not list them. */
    offered: z.array(z.string()).default(ORIGINAL_IDS.slice(0, 13)),
  })
  .transform(({ rules, offered, ...rest }) => {
    // A channel gets the added rules if it gets every default rule that is on.
    const defaults = rules.filter(({ id, on }) => on && ORIGINAL_IDS.includes(id))
    const channels = rest.channels
      .map(({ id }) => id)
      .filter((id) => {
        const isReceived = (each: { channels: string[] }): boolean => each.channels.includes(id)
        return rules.some(isReceived) && defaults.every(isReceived)
      })
    const added = ORIGINAL_RULES.filter(({ id }) => !offered.includes(id))
    return {
      ...rest,
      rules: [...rules, ...added.map((each) => ({ ...each, channels }))],
      offered: [...offered, ...added.map(({ id }) => id)],
    }
  })

const withVerifyImage = z
  .looseObject({ extras: z.looseObject({ verifyImage: z.string().nullable() }).optional().catch(undefined) })
  .transform((input) => ({ ...input, ...(input.extras && { verifyImage: input.extras.verifyImage }) }))

/** A setup that still has `run`, which held the progress of each step. */
const setup = z
  .looseObject({
    choices: withVerifyImage,
    scene: withVerifyImage.nullable(),
    run: z
      .object({
        state: z.enum(['running', 'stopped', 'undoing', 'undone', 'done']),
        steps: z.array(
          z.object({
            kind: z.string(),
            machineId: z.string().nullable(),
            state: z.string(),
            startedAt: z.string().nullable(),
          }),
        ),
      })
      .nullable(),
  })
  .transform(({ run, scene, ...rest }) => {
    const steps = run?.steps ?? []
    const started = steps.filter(
      ({ kind, state, startedAt }) =>
        ['init', 'joinManager', 'joinWorker'].includes(kind) &&
        startedAt !== null &&
        !['undone', 'skipped'].includes(state),
    )
    return {
      ...rest,
      scene: run?.state === 'undone' ? null : scene,
      begun: started.flatMap(({ machineId }) => machineId ?? []),
      ended: run && (run.state === 'done' || run.state === 'undone' ? run.state : 'stopped'),
      isUndoing: run?.state === 'undoing' || steps.some(({ state }) => state === 'undoFailed'),
      operation: null,
    }
  })

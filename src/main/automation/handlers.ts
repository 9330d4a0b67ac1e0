// Rules that run actions by themselves.
import type { Caller, Handlers } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { AutomationRule } from '../../shared/model/automation.ts'
import type { Clusters } from '../live/clusters.ts'
import type { AuditLog } from '../store/auditLog.ts'
import type { Automation } from './automation.ts'
import { nextTimes, readSchedule } from './readSchedule.ts'

interface Parts {
  readonly automation: Automation
  readonly clusters: Pick<Clusters, 'connection'>
  readonly audit: Pick<AuditLog, 'add'>
  readonly find: (id: string) => AutomationRule | undefined
}

/** What a rule does is written down as done by `a rule`: these entries say who made it do so. */
export function recordRuleChange(
  { clusters, audit }: Pick<Parts, 'clusters' | 'audit'>,
  { user: who, via }: Caller,
  rule: AutomationRule | undefined,
  what: string,
  text: string,
): void {
  if (rule === undefined) return
  const { connectionId, name: target } = rule
  const connectionName = clusters.connection(connectionId).name
  audit.add({
    connectionId,
    connectionName,
    who,
    via,
    what,
    target,
    text,
    command: null,
    outcome: 'done',
    detail: '',
  })
}

export function automationHandlers(
  parts: Parts,
  previewLoad: Handlers['automation']['previewLoad'],
): Handlers['automation'] {
  const { automation, clusters, find } = parts
  return {
    watch: ({ connectionId, runsOf }, { signal }) => automation.watch(connectionId, signal, runsOf),
    readSchedule: async ({ schedule: typed, timeZone }) => {
      const schedule = readSchedule(typed, timeZone)
      return { ...schedule, next: nextTimes(schedule, new Date(), 3).map((time) => time.toISOString()) }
    },
    previewLoad,
    followLabels: async ({ connectionId, on }) => {
      if (on) refuseReadOnly(clusters.connection(connectionId))
      automation.followLabels(connectionId, on)
    },
    add: async (draft, { caller }) => {
      refuseReadOnly(clusters.connection(draft.connectionId))
      const rule = automation.rules.add(draft, caller)
      recordRuleChange(parts, caller, rule, 'rule.add', 'rule created')
      return rule
    },
    change: async ({ id, to }, { caller }) => {
      const rule = find(id)
      if (rule !== undefined && to.actions !== undefined)
        refuseReadOnly(clusters.connection(rule.connectionId))
      automation.rules.change(id, to)
      const isSwitch = to.on !== undefined && Object.keys(to).length === 1
      recordRuleChange(
        parts,
        caller,
        find(id),
        'rule.change',
        isSwitch ? `rule switched ${to.on === true ? 'on' : 'off'}` : 'rule changed',
      )
    },
    remove: async ({ id }, { caller }) => {
      const rule = find(id)
      automation.rules.remove(id)
      recordRuleChange(parts, caller, rule, 'rule.remove', 'rule removed')
    },
    run: async ({ id }, { caller }) => {
      const rule = find(id)
      automation.runNow(id)
      recordRuleChange(parts, caller, rule, 'rule.run', 'rule run by hand')
    },
  }
}

function refuseReadOnly({ name, readOnly }: ReturnType<Clusters['connection']>): void {
  if (readOnly) throw new AppError('connection.readOnly', `${name} is read-only: nothing is changed there.`)
}

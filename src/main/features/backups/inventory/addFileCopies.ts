// Adds a paused copy of a database's files to a backup, if the service could not run on a restored dump. Only the
// running server can tell. The dump is still made, because it can be restored into a new volume.
import type { Service } from '#shared/model/swarm/service.ts'
import { isLeftOut } from '#shared/storage/backup.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { BackupTools } from '../backupTools.ts'
import type { BackupAction, BackupItem, BackupPlan } from '../create/backupPlan.ts'
import { dataIdOf } from './backupIdentity.ts'
import { readRunningDatabase, readServerConfig } from '../databases/readServerConfig.ts'

type Context = ActionContext<BackupTools>

export async function addFileCopies(
  readPlan: (action: BackupAction, context: Context) => Promise<BackupPlan>,
  action: BackupAction,
  context: Context,
): Promise<BackupPlan> {
  const plan = await readPlan(action, context)
  const copied = new Map<string, Service>()
  await Promise.all(
    plan.items.map(async (item) => {
      if (item.kind !== 'database') return
      const { service } = item
      if (service.database?.hasCustomConfig !== true) return
      if ((await readRunningDatabase(service, context, readServerConfig))?.unsafeSetting)
        copied.set(service.id, {
          ...service,
          database: {
            ...service.database,
            dumped: false,
            dumpedVolume: null,
            whyNotDumped: 'Its configuration moves its files.',
          },
        })
    }),
  )
  if (copied.size === 0) return plan
  const state = await context.tools.clusterState(context.signal)
  const clusterState = async () => ({ ...state, services: new Map([...state.services, ...copied]) })
  const sources = [...copied.values()].map(({ name }) => ({ kind: 'database', service: name }) as const)
  const { items } = await readPlan(
    { ...action, sources, reportedServices: [] },
    { ...context, tools: { ...context.tools, clusterState } },
  )
  const files = items.filter((item) => item.kind === 'missing' || !isLeftOut(item.data, action.exclude ?? []))
  const ids = new Set(files.flatMap((item) => (item.kind === 'volume' ? dataIdOf(item.data) : [])))
  const others = plan.items.flatMap((item): BackupItem[] => {
    if (item.kind === 'database') return [{ ...item, service: copied.get(item.service.id) ?? item.service }]
    return item.kind === 'volume' && ids.has(dataIdOf(item.data)) ? [] : [item]
  })
  // The files come last, because the recovery of a lost node uses the newest backup.
  return { ...plan, items: [...others, ...files] }
}

// Finds the databases that read a rotated secret as their password, and the apps that have it in variables.
import { passwordSecretName, readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import { dataStoreOf } from '#shared/databases/databaseStorage.ts'
import type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { findAccounts } from '#core/containers/databaseAccounts.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { getOriginalName, listVersions, type RotateAction, type RotationPlan } from './rotationPlan.ts'

export interface Database {
  readonly service: Service
  readonly kind: DatabaseKind
  readonly title: string
  readonly accounts: ReturnType<typeof findAccounts>
}

export interface AttachedApp {
  readonly service: Service
  readonly withPassword: (spec: RawSpec, password: string) => RawSpec
}

export interface PasswordPlan {
  /** Omits Redis, which reads its password at each start. */
  readonly databases: readonly Database[]
  readonly apps: readonly AttachedApp[]
}

export const changesPassword = (action: RotateAction, { databases, apps }: PasswordPlan): boolean =>
  action.kind === 'secret.rotate' && action.changePassword === true && databases.length + apps.length > 0

export async function planRequestedPassword(
  action: RotateAction,
  plan: RotationPlan,
  context: ActionContext,
) {
  const found = 'changePassword' in action ? await planPassword(plan, context) : undefined
  return found && changesPassword(action, found) ? found : undefined
}

/** Includes the databases that already use the new version, because a rotation may have been interrupted. */
export async function planPassword(plan: RotationPlan, context: ActionContext): Promise<PasswordPlan> {
  const { engine, tools, signal } = context
  const [databases, apps]: [Database[], AttachedApp[]] = [[], []]
  if (plan.kind === 'config') return { databases, apps }
  const { services } = await tools.clusterState(signal)
  const versions = listVersions(plan)
  for (const id of new Set(versions.flatMap(({ users }) => users.map(({ serviceId }) => serviceId)))) {
    const service = services.get(id)
    if (service?.database === undefined) continue
    const { Spec } = await readService(engine, id, signal)
    const title = dataStoreOf(service.image, service.labels)?.password?.title
    const accounts = findAccounts(Spec).filter(
      ({ secret, user, userSecret }) =>
        user + userSecret !== '' && versions.some(({ name }) => name === secret),
    )
    if (title !== undefined && accounts.length > 0)
      databases.push({ service, kind: service.database.kind, title, accounts })
    const record = readDatabaseRecord(service.labels)
    const app = services.values().find(({ name }) => name === record?.app)
    if (
      record === null ||
      app === undefined ||
      getOriginalName(plan.from) !== passwordSecretName(service.name)
    )
      continue
    const withPassword = (spec: RawSpec, password: string) =>
      replaceVariables(spec, record.prefix, service.name, password)
    const { Spec: appSpec } = await readService(engine, app.id, signal)
    if (withPassword(appSpec, '') !== appSpec) apps.push({ service: app, withPassword })
  }
  return { databases, apps }
}

/** Changes only the password, because the user may have edited a URL. Returns `spec` itself if nothing changes. */
function replaceVariables(spec: RawSpec, prefix: string, database: string, password: string): RawSpec {
  const container = spec.TaskTemplate.ContainerSpec
  const before = container?.Env ?? []
  const Env = before.map((each) => {
    if (each.startsWith(`${prefix}_PASSWORD=`) && before.includes(`${prefix}_HOST=${database}`))
      return `${prefix}_PASSWORD=${password}`
    const [, start, host, end] =
      /^(\w+_UR[LI]=[\w+]+:\/\/(?:app|default):)[^@]*@([^:/]+)(.*)$/.exec(each) ?? []
    return host === database ? `${start}${encodeURIComponent(password)}@${host}${end}` : each
  })
  if (Env.every((each, index) => each === before[index])) return spec
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Env } } }
}

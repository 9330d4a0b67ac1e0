// A dump contains the passwords from the time of the backup. Some restores replace them with the current ones.
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { decodeSecret, findAccounts } from '#core/containers/databaseAccounts.ts'
import type { DatabaseCredentials } from '#core/containers/databasePasswords.ts'
import { readSecretValues } from '#core/containers/readSecretValues.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import type { RestorePlan } from './restorePlan.ts'

/** Swarmdeck generated the password of a database that it added, so the user cannot set it again. */
export const keepsCurrentPassword = ({ labels }: Service): boolean => readDatabaseRecord(labels) !== null

export async function withCurrentPasswords(plan: RestorePlan, context: ActionContext): Promise<RestorePlan> {
  const { engine, tools, signal } = context
  if (plan.server === null || plan.database === null) return plan
  const { services } = await tools.clusterState(signal)
  const service = services.values().find(({ name }) => name === plan.backup.service)
  if (service === undefined || !keepsCurrentPassword(service)) return plan
  const { Spec } = await readService(engine, service.id, signal)
  return { ...plan, server: { ...plan.server, passwords: await readCurrentPasswords(Spec, context) } }
}

/** An unreadable secret does not prevent a restore. Its account is left out, and the operation says so. */
async function readCurrentPasswords(spec: RawSpec, context: ActionContext): Promise<DatabaseCredentials[]> {
  const warn = (text: string): void => context.tools.addAdvice?.({ text })
  const accounts = findAccounts(spec)
  const secrets = (spec.TaskTemplate.ContainerSpec?.Secrets ?? [])
    .map(({ SecretID, SecretName }) => ({ id: SecretID ?? '', name: SecretName ?? '' }))
    .filter(({ name }) => accounts.some(({ secret, userSecret }) => [secret, userSecret].includes(name)))
  const { values, problem } = await readSecretValues(secrets, warn, context)
  const read = (secret: string): string =>
    decodeSecret(values.get(secrets.find(({ name }) => name === secret)?.id ?? '') ?? '')
  return accounts.flatMap(({ secret, user, userSecret }) => {
    const credentials = { user: userSecret === '' ? user : read(userSecret), password: read(secret) }
    if (credentials.user !== '' && credentials.password !== '') return credentials
    warn(`${spec.Name} has the password from the backup, because ${secret} could not be read. ${problem}`)
    return []
  })
}

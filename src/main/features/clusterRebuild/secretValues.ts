// Finds the value of each secret to restore. Also finds the database passwords that must be changed to
// match those values.
import { registryStack } from '#shared/apps/swarmRegistry.ts'
import type { RebuildProposal } from '#shared/contract/rebuild.ts'
import { isPasswordOf, readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import type { SavedSecret } from '#shared/state/clusterDefinition.ts'
import { usedObjects } from '#core/compose/convert/secretsAndConfigs.ts'
import { decodeSecret, findAccounts } from '#core/containers/databaseAccounts.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { createRegistryCredentials, labelsOf, variablesOf } from '../apps/index.ts'
import type { DatabaseCredentials } from '../backups/index.ts'
import type { LiveSwarm } from '../stacks/index.ts'

export interface ChangedCredentials extends DatabaseCredentials {
  /** The path of the password file in the database's container. */
  readonly file: string
}

export interface SecretValues {
  /** The base64-encoded values, by secret name. */
  readonly values: ReadonlyMap<string, string>
  /** The secrets whose values must come from the user. A secret stays listed after its value is entered. */
  readonly missing: RebuildProposal['secrets']
  /** The names of the secrets that hold a database's user or password. */
  readonly credentialSecrets: ReadonlySet<string>
  readonly findChangedCredentials: (spec: RawSpec) => ChangedCredentials[]
}

interface SecretSources {
  readonly secrets: readonly SavedSecret[]
  readonly specs: readonly RawSpec[]
  readonly live: Pick<LiveSwarm, 'secrets' | 'services'>
  readonly entered: Readonly<Record<string, string>>
  /** The values that an interrupted restore saved in its journal, by secret ID. */
  readonly journaled: Readonly<Record<string, string>>
}

const encode = (text: string | undefined): string | undefined =>
  text ? Buffer.from(text).toString('base64') : undefined

export async function resolveSecrets({
  secrets,
  specs,
  live,
  entered,
  journaled,
}: SecretSources): Promise<SecretValues> {
  const specsToCreate = specs.filter(({ Name }) => !live.services.some(({ name }) => name === Name))
  const accounts = specsToCreate.flatMap(findAccounts)
  const credentialSecrets = new Set(accounts.flatMap(({ secret, userSecret }) => [secret, userSecret]))
  const derived = await deriveValues(specs, secrets, live)
  const values = new Map<string, string>()
  const changedSecrets = new Set<string>()
  const missing: SecretValues['missing'] = []
  for (const { id, name, value: saved, spec } of secrets) {
    const existing = live.secrets.find((each) => each.name === name)
    if (existing?.id === id || spec.Driver) continue
    const original = encode(derived.get(name)) ?? saved ?? undefined
    let value = existing === undefined ? original : journaled[existing.id]
    const services = specsToCreate
      .filter((each) => usedObjects(each).secrets.includes(name))
      .map(({ Name }) => Name)
    // Ask for a database password even if its secret already exists. The restored database must accept that
    // password, and Docker never returns a secret's value.
    if (value === undefined && (existing === undefined ? services.length > 0 : credentialSecrets.has(name))) {
      missing.push({
        name,
        services,
        isDatabasePassword: existing === undefined && accounts.some(({ secret }) => secret === name),
      })
      value = encode(Object.hasOwn(entered, name) ? entered[name] : undefined)
      if (value === undefined) changedSecrets.add(name)
    }
    if (value === undefined) continue
    values.set(name, value)
    if (value !== original) changedSecrets.add(name)
  }
  const readText = (name: string): string => decodeSecret(values.get(name) ?? '')
  const findChangedCredentials = (spec: RawSpec): ChangedCredentials[] =>
    findAccounts(spec)
      .filter(({ secret }) => changedSecrets.has(secret))
      .map(({ secret, file, user, userSecret }) => ({
        file,
        user: readText(userSecret) || user,
        password: readText(secret),
      }))
      .filter(({ user }) => user !== '')
  return { values, missing, credentialSecrets, findChangedCredentials }
}

/**
 * Recovers or regenerates secrets that Swarmdeck generated but that are missing from the backup. The user
 * never saw these values and cannot enter them.
 */
async function deriveValues(
  specs: readonly RawSpec[],
  secrets: readonly SavedSecret[],
  live: SecretSources['live'],
): Promise<Map<string, string>> {
  const derived = new Map<string, string>()
  const isUnsaved = (secret: string): boolean =>
    secrets.some(({ name, value }) => name === secret && value === null)
  for (const spec of specs) {
    const record = readDatabaseRecord(labelsOf(spec))
    const app = specs.find(({ Name }) => Name === record?.app)
    const secret = secrets.find(
      ({ name }) => isPasswordOf(spec.Name, name) && usedObjects(spec).secrets.includes(name),
    )?.name
    if (record === null || app === undefined || secret === undefined || !isUnsaved(secret)) continue
    const { [`${record.prefix}_HOST`]: host, [`${record.prefix}_PASSWORD`]: password } = variablesOf(app)
    if (host === spec.Name && password !== undefined) derived.set(secret, password)
  }
  // The registry's password and its hash must be generated together.
  const names = [`${registryStack}_password`, `${registryStack}_htpasswd`]
  if (names.some(isUnsaved) && !live.secrets.some(({ name }) => names.includes(name))) {
    const { password, htpasswd } = await createRegistryCredentials()
    derived.set(`${registryStack}_password`, password).set(`${registryStack}_htpasswd`, htpasswd)
  }
  return derived
}

// Finds the accounts whose password a database reads from a secret.
import { posix } from 'node:path'
import { variableValue } from '#shared/databases/databaseCommand.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import type { RawSpec } from '../state/read/rawService.ts'

/**
 * The environment variables that define user accounts in the official database images. Each variable also has
 * a `_FILE` variant, which reads the value from a file.
 */
const ACCOUNTS = [
  { passwords: ['POSTGRES_PASSWORD'], users: ['POSTGRES_USER'], defaultUser: 'postgres' },
  { passwords: ['MARIADB_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD'], users: [], defaultUser: 'root' },
  {
    passwords: ['MARIADB_PASSWORD', 'MYSQL_PASSWORD'],
    users: ['MARIADB_USER', 'MYSQL_USER'],
    defaultUser: '',
  },
  { passwords: ['MONGO_INITDB_ROOT_PASSWORD'], users: ['MONGO_INITDB_ROOT_USERNAME'], defaultUser: '' },
]

export function findAccounts(spec: RawSpec) {
  if (databaseStorage(spec) === null) return []
  const read = (name: string) => variableValue(spec.TaskTemplate.ContainerSpec?.Env ?? [], name)
  const mounted = (spec.TaskTemplate.ContainerSpec?.Secrets ?? []).map((each) => ({
    secret: each.SecretName ?? '',
    file: posix.resolve('/run/secrets', each.File?.Name ?? ''),
  }))
  const findSecret = (names: readonly string[]) =>
    mounted.find(({ file }) =>
      names.some((name) => read(`${name}_FILE`)?.replace(/^\/var\/run\//, '/run/') === file),
    )
  return ACCOUNTS.flatMap(({ passwords, users, defaultUser }) => {
    const password = findSecret(passwords)
    const user = users.map(read).find(Boolean) ?? defaultUser
    return password === undefined ? [] : [{ ...password, user, userSecret: findSecret(users)?.secret ?? '' }]
  })
}

/** The database images read secret files with a shell, which drops trailing newlines. */
export const decodeSecret = (base64: string): string =>
  Buffer.from(base64, 'base64').toString().replace(/\n+$/, '')

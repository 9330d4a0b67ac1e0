// The secrets that an app's builds read: kept here, since nobody is asked when a new commit is deployed by itself.
import { z } from 'zod'
import { secretsUsed } from '../../../shared/apps/dockerfileParts.ts'
import { AppError } from '../../../shared/errors.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'

/** What builds of apps read with `RUN --mount=type=secret`, sealed as passwords are. */
export interface BuildSecrets {
  /** All of an app; for an empty value the one that is kept stays. Errors: `store.failed`. */
  keep(app: string, values: Readonly<Record<string, string>>): Promise<void>
  of(app: string): Readonly<Record<string, string>>
}

const values = z.record(z.string(), z.string()).catch({})

export function keptBuildSecrets(
  secrets: Pick<Secrets, 'keep' | 'one' | 'forgetAll'>,
  connectionId: string,
): BuildSecrets {
  const of = (app: string): Record<string, string> =>
    values.parse(jsonOf(secrets.one(owners.app(connectionId, app)) ?? '{}'))
  return {
    of,
    keep: async (app, given) => {
      const owner = owners.app(connectionId, app)
      if (Object.keys(given).length === 0) {
        secrets.forgetAll(owner)
        return
      }
      await secrets.keep(owner, 0, JSON.stringify(merged(given, of(app))))
    },
  }
}

/** An empty value is one that stays. */
const merged = (
  given: Readonly<Record<string, string>>,
  kept: Readonly<Record<string, string>>,
): Record<string, string> =>
  Object.fromEntries(Object.entries(given).map(([name, value]) => [name, value || (kept[name] ?? '')]))

export interface SecretsWish {
  readonly dockerfile: string
  /** As they were typed; undefined: those that are kept. */
  readonly given: Readonly<Record<string, string>> | undefined
  readonly kept: Readonly<Record<string, string>>
}

/** What a build is given, and the names that its Dockerfile asks for in vain. */
export function secretsFor({ dockerfile, given, kept }: SecretsWish): {
  readonly secrets: Record<string, string>
  readonly missing: readonly string[]
} {
  const secrets = given === undefined ? { ...kept } : merged(given, kept)
  return { secrets, missing: secretsUsed(dockerfile).filter((name) => !secrets[name]) }
}

/** @param names those that earlier builds had, maybe from another machine */
export function refuseForgotten(missing: readonly string[], names: readonly string[]): void {
  const forgotten = missing.filter((name) => names.includes(name))
  if (forgotten.length === 0) return
  throw new AppError(
    'input.invalid',
    `This Swarmdeck does not know the build secret ${forgotten.join(', ')}.`,
    {
      field: 'buildSecrets',
      hint: 'Enter it under Build: it was entered on another machine, or for one session only.',
    },
  )
}

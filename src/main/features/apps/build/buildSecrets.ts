// Build secrets are stored because an automatic deploy cannot prompt for them.
import { z } from 'zod'
import { findBuildSecrets } from '#shared/apps/parseDockerfile.ts'
import { AppError } from '#shared/errors.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'

/** Secrets that builds read with `RUN --mount=type=secret`. They are encrypted like passwords. */
export interface BuildSecrets {
  /**
   * Replaces all of an app's build secrets. An empty value means "keep the stored value".
   * @throws AppError `store.failed`
   */
  save(app: string, values: Readonly<Record<string, string>>): Promise<void>
  get(app: string): Readonly<Record<string, string>>
}

const values = z.record(z.string(), z.string()).catch({})

export function createBuildSecretStore(
  secrets: Pick<Secrets, 'save' | 'get' | 'forgetAll'>,
  connectionId: string,
): BuildSecrets {
  const get = (app: string): Record<string, string> =>
    values.parse(tryParseJson(secrets.get(owners.app(connectionId, app)) ?? '{}'))
  return {
    get,
    save: async (app, entered) => {
      const owner = owners.app(connectionId, app)
      if (Object.keys(entered).length === 0) {
        secrets.forgetAll(owner)
        return
      }
      await secrets.save(owner, 0, JSON.stringify(mergeSecrets(entered, get(app))))
    },
  }
}

/** Merges entered secrets with stored secrets. An empty value means "keep the stored value". */
const mergeSecrets = (
  entered: Readonly<Record<string, string>>,
  stored: Readonly<Record<string, string>>,
): Record<string, string> =>
  Object.fromEntries(Object.entries(entered).map(([name, value]) => [name, value || (stored[name] ?? '')]))

export interface BuildSecretsInput {
  readonly dockerfile: string
  /** The values that the user entered. If undefined, the stored values are used. */
  readonly entered: Readonly<Record<string, string>> | undefined
  readonly stored: Readonly<Record<string, string>>
}

/** `missing` lists the secrets that the Dockerfile uses but that have no value. */
export function resolveBuildSecrets({ dockerfile, entered, stored }: BuildSecretsInput): {
  readonly secrets: Record<string, string>
  readonly missing: readonly string[]
} {
  const secrets = entered === undefined ? { ...stored } : mergeSecrets(entered, stored)
  return { secrets, missing: findBuildSecrets(dockerfile).filter((name) => !secrets[name]) }
}

/**
 * Checks that every secret used by earlier builds has a value. A value can be missing if it was entered on
 * another computer.
 * @throws AppError `input.invalid`
 */
export function assertSecretsSaved(missing: readonly string[], previouslyUsed: readonly string[]): void {
  const unsavedNames = missing.filter((name) => previouslyUsed.includes(name))
  if (unsavedNames.length === 0) return
  throw new AppError(
    'input.invalid',
    `Build secrets missing from this Swarmdeck installation: ${unsavedNames.join(', ')}.`,
    {
      field: 'buildSecrets',
      hint: 'The values were entered on another computer, or were not saved permanently. Enter them again in the Build section.',
    },
  )
}

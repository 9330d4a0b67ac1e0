// Chooses a versioned name for each config and secret, because Swarm cannot change their content. If a
// deployed version has the same content, its name is reused. Otherwise the next unused version is chosen.
// Versions are read from the swarm and not from the local deploy history, so every computer gets the same
// result.
import { renameSecretOrConfig } from '#shared/compose/renameSecretOrConfig.ts'
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { byVersion, isLaterVersion, nextVersionName } from '#shared/swarm/secretAndConfigVersions.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'
import { usedObjects } from '#core/compose/convert/secretsAndConfigs.ts'
import type { LoadResult } from '#core/compose/loadStack.ts'
import type { Engine } from '#core/docker/engine.ts'
import { versionOfLabel } from '../../secrets/index.ts'
import { hasSecretValue } from './compareSecretValue.ts'
import type { Planning } from './planningPhases.ts'
import type { LiveObject } from '../model/readLiveSwarm.ts'

/**
 * Throws AppError `connection.readOnly` if a secret must be compared over a read-only connection, because the
 * comparison sends an update request. Errors from Docker are passed on.
 */
export async function versionConfigsAndSecrets(
  { engine, live, signal, request }: Planning,
  connection: Pick<Connection, 'name' | 'readOnly'>,
  original: StackSource,
  { file }: LoadResult,
) {
  const { stack } = request
  const matchingIds = new Set<string>()
  const renamed = new Map<string, string>()
  let source = original
  for (const kind of ['secret', 'config'] as const) {
    const objects = Object.entries(file?.[`${kind}s`] ?? {})
    const claimedNames = new Set(objects.map(([key, object]) => engineName(stack, key, object)))
    for (const [key, object] of objects) {
      if (object.data === undefined || object.data.length === 0 || object.driver) continue
      const declaredName = engineName(stack, key, object)
      const all = live[`${kind}s`]
      const usedNames = new Set(
        live.services.flatMap((each) => (each.stack === stack ? usedObjects(each.spec)[`${kind}s`] : [])),
      )
      // If several versions have the same content, prefer the version in use, so that no task restarts.
      const versions = all
        .filter((each) => each.stack === stack)
        .filter(
          ({ name }) =>
            name === declaredName || (!claimedNames.has(name) && isLaterVersion(name, declaredName)),
        )
        .toSorted((a, b) => Number(usedNames.has(b.name)) - Number(usedNames.has(a.name)) || byVersion(a, b))
      // If a rotation deleted the first version, its name is not reused, because older revisions refer to it.
      const isRotated = all.some(
        ({ name, labels }) => usedNames.has(name) && labels[versionOfLabel] === declaredName,
      )
      if (versions.length === 0 && !isRotated) continue
      if (connection.readOnly && versions.some(({ data }) => data === null))
        throw new AppError(
          'connection.readOnly',
          `${connection.name} is read-only, so the secret ${declaredName} cannot be compared with its file.`,
          {
            hint: 'Use a connection that allows changes. Swarm hides secret values, so the only way to compare one is to try to update the secret.',
          },
        )
      const match = await findByContent(engine, versions, Buffer.from(object.data).toString('base64'), signal)
      if (match !== null) matchingIds.add(match.id)
      const name =
        match?.name ?? nextVersionName(declaredName, [...all.map((each) => each.name), ...claimedNames])
      claimedNames.add(name)
      if (name === declaredName) continue
      renamed.set(name, declaredName)
      source = renameSecretOrConfig(withNameSupport(source), { kind, key, name }) ?? source
    }
  }
  return { source, matchingIds, renamed }
}

async function findByContent(
  engine: Engine,
  versions: readonly LiveObject[],
  data: string,
  signal: AbortSignal,
) {
  for (const each of versions)
    if (each.data === null ? await hasSecretValue(engine, each, data, signal) : each.data === data)
      return each
  return null
}

/**
 * The `name` key requires Compose file version 3.5, so change any version from 3.0 through 3.4 to 3.5. A file
 * that is valid in those versions is also valid in 3.5.
 */
export const withNameSupport = (source: StackSource): StackSource => ({
  ...source,
  files: source.files.map((file) =>
    source.compose.includes(file.path)
      ? { ...file, text: file.text.replace(/^(version|\{\s*"version"):\s*(["'])3\.[0-4]\2/m, '$1: "3.5"') }
      : file,
  ),
})

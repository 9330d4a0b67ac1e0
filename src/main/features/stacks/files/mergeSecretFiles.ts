// Keeps secret files that were edited in Swarmdeck. Their content is not stored, so an edit is detected by
// comparing the deployed secret with the repository's files.
import { createHash } from 'node:crypto'
import type { MergeConflict, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'
import { bytesOf } from '#core/compose/load/decodeText.ts'
import { resolveInFolder, folderOf } from '#core/compose/load/paths.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import { loadInWorker } from '#core/compose/loadInWorker.ts'
import { MASKED_VALUE } from '../../services/index.ts'
import { chooseSide, type MergedSource, type MergeOptions } from './mergeStackFiles.ts'

export interface SecretMergeOptions extends Pick<MergeOptions, 'choices' | 'variables' | 'signal'> {
  readonly stack: string
  /** Whether the secret exists and may have another value than `data`, which is base64-encoded. */
  readonly mayDiffer: (name: string, data: string) => Promise<boolean>
}

/**
 * Replaces each edited secret file in `merged` with an entry in `kept`, so that the secret keeps its value.
 * @param base the files of the deployed commit, or null if that commit no longer exists
 */
export async function mergeSecretFiles(
  base: StackSource | null,
  deployed: StackSource,
  merged: StackSource,
  options: SecretMergeOptions,
): Promise<MergedSource> {
  if ((deployed.kept ?? []).length === 0) return { source: merged, conflicts: [] }
  const before = await listSecretFiles(deployed, options)
  const kept = new Set<StackFile>()
  const conflicts = new Map<string, MergeConflict>()
  for (const { key, path } of await listSecretFiles(merged, options)) {
    // The commit may have moved the file or renamed its secret.
    const secret = before.find((each) => each.key === key) ?? before.find((each) => each.path === path)
    const theirs = new Files(merged, null).get(path)
    if (secret === undefined || theirs === undefined) continue
    const original = (base && new Files(base, null).get(secret.path)) ?? null
    const mayDiffer = (file: StackFile): Promise<boolean> => options.mayDiffer(secret.name, toBase64(file))
    if (!(await mayDiffer(theirs))) continue
    if (original === null || toBase64(original) !== toBase64(theirs)) {
      if (original !== null && !(await mayDiffer(original))) continue
      // A hash of the values would let anyone who sees the ID guess them.
      const id = createHash('sha256').update(`${merged.git?.commit} ${path}`).digest('hex').slice(0, 16)
      conflicts.set(id, { id, file: theirs.path, key: '', ours: MASKED_VALUE, theirs: MASKED_VALUE })
      if (chooseSide(options.choices, id) === 'theirs') continue
    }
    kept.add(theirs)
  }
  return {
    source: {
      ...merged,
      files: merged.files.filter((file) => !kept.has(file)),
      kept: [...(merged.kept ?? []), ...[...kept].map(({ path }) => path)],
    },
    conflicts: [...conflicts.values()],
  }
}

/** Returns the keys of the secrets with a new name or value, or undefined if the files have errors. */
export async function findChangedSecrets(
  base: StackSource,
  next: StackSource,
  { stack, variables, signal }: SecretMergeOptions,
): Promise<string[] | undefined> {
  const identifySecrets = async (source: StackSource) => {
    const { file } = await loadInWorker({ ...source, env: variables }, signal)
    return (
      file &&
      Object.entries(file.secrets).map(([key, secret]) => ({
        key,
        identity: `${engineName(stack, key, secret)} ${Buffer.from(secret.data ?? []).toString('base64')}`,
      }))
    )
  }
  const [before, after] = [await identifySecrets(base), await identifySecrets(next)]
  if (before === null || after === null) return undefined
  return after.flatMap(({ key, identity }) => (before.some((each) => each.identity === identity) ? [] : key))
}

/** Empty if the files have errors, which planning reports. */
async function listSecretFiles(source: StackSource, { stack, variables, signal }: SecretMergeOptions) {
  const { file } = await loadInWorker({ ...source, env: variables }, signal)
  const folder = folderOf(source.compose[0] ?? '')
  return Object.entries(file?.secrets ?? {}).flatMap(([key, secret]) =>
    secret.file === undefined
      ? []
      : { key, name: engineName(stack, key, secret), path: resolveInFolder(folder, secret.file) },
  )
}

const toBase64 = (file: StackFile): string => Buffer.from(bytesOf(file)).toString('base64')

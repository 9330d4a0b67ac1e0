// Version 0.5 sent neither executable bits nor links. A mount that it deployed gets them with its next change, so
// that the upgrade restarts nothing.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { digestMount } from '../../folderManifest.ts'
import { readMountedFiles, withoutModes } from '../../mountedFiles.ts'

const FIRST_TRANSLATOR_WITH_MODES = 5

/** Returns the source without the modes of such mounts, and the mounts' digests for the next translation. */
export function ignoreUnsentModes(source: StackSource, compose: readonly string[], deployed?: StackSource) {
  const record = deployed && readProjectRecord(deployed)
  const ignoredModes: string[] = []
  if (!record || !source.listings) return { source, ignoredModes }
  const stored = new Map(deployed.files.map(({ path, text }) => [path, text]))
  const listings = { ...source.listings }
  for (const [folder, { modes }] of Object.entries(listings)) {
    if (modes === undefined) continue
    const mounted = readMountedFiles({ ...source, compose }, folder)
    const plain = withoutModes(mounted)
    const areConfigs =
      mounted.files.length > 0 &&
      mounted.files.every(
        ({ path, text }) => [stored.get(path), ''].includes(text) || deployed.kept?.includes(path),
      )
    const which = (['tracked', 'all'] as const).find((each) =>
      record.translator < FIRST_TRANSLATOR_WITH_MODES
        ? stored.get(deployed.compose[0] ?? '')?.includes(digestMount(plain, folder, each)) ||
          (each === 'all' && areConfigs)
        : record.ignoredModes.length > 0 && record.ignoredModes.includes(digestMount(mounted, folder, each)),
    )
    if (which === undefined) continue
    ignoredModes.push(digestMount(mounted, folder, which))
    listings[folder] = plain.listing
  }
  return { source: { ...source, listings }, ignoredModes }
}

import { parseImage } from '#core/docker/imageReference.ts'
import { findUpgradeTags } from '#core/images/newestVersion.ts'
import type { RegistryReader } from '../../src/main/features/images/registryReader.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'

/** Returns the exit code. Reads only tag lists, which do not count toward Docker Hub's pull limit. */
export async function checkPins(
  images: readonly string[],
  reader: RegistryReader,
  print: (line: string) => void,
): Promise<number> {
  const counts = { current: 0, outdated: 0, failed: 0 }
  for (const image of images) {
    const { registry, path, tag } = parseImage(image)
    try {
      const tags = await reader.tags({ registry, path }, null, AbortSignal.timeout(10 * 60_000))
      if (tag === null || !tags.includes(tag)) throw new Error('The registry does not list this tag.')
      const [newer] = findUpgradeTags(tag, tags, path)
      // An app's database is offered in several versions.
      const isCurrent = newer === undefined || images.includes(image.replace(/[^:]+$/, newer.tag))
      counts[isCurrent ? 'current' : 'outdated'] += 1
      if (!isCurrent) print(`Outdated: ${image} → ${newer.tag}`)
    } catch (error) {
      counts.failed += 1
      print(`Failed: ${image}: ${errorMessage(error)}`)
    }
  }
  print(`${counts.current} up to date, ${counts.outdated} outdated, ${counts.failed} failed`)
  return counts.failed === 0 ? 0 : 1
}

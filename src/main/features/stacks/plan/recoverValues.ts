// A record lacks its values if an older release deleted them, or if the stack was removed. Another revision often
// has the same values, which the record's hashes can confirm.
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import { followsCompose, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { isLiteralEnvFile } from '#shared/compose/parseEnvStatement.ts'
import { loadInWorker } from '#core/compose/loadInWorker.ts'
import { canonicalizeSpec, findDrift, serviceFields } from '../../services/index.ts'
import type { AutoscaledServices } from '../model/autoscaledReplicas.ts'
import { toStackRequests } from '../revisions/compareRevisions.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { splitEnvFile } from '../revisions/stripSecretsFromFiles.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { withBuildConstraint } from '../build/locateImages.ts'

/** A deploy completes these fields from the registry, so the files cannot reproduce their hashes. */
const IMAGE_FIELDS = /^(?:image|platforms\..*|deploy\.labels\.com\.docker\.stack\.image)$/

/**
 * Returns `source` with the missing values, or null if no candidate reproduces the revision's services.
 * @param candidates the files and variables of the other revisions
 */
export async function recoverValues(
  { revision, document }: StoredRevision,
  source: StackSource,
  candidates: readonly StackSource[],
  autoscaled: AutoscaledServices,
  signal: AbortSignal,
): Promise<StackSource | null> {
  const isCompose = followsCompose(readProjectRecord(source))
  for (const candidate of candidates) {
    const values = new Map([...dotEnvOf(candidate), ...Object.entries(candidate.env)])
    const files = source.files.map((file) => {
      const other = candidate.files.find(({ path }) => path === file.path)
      const withheld = new Set(new Map(Object.entries(document.withheld ?? {})).get(file.path))
      if (other === undefined || withheld.size === 0) return file
      const statements = splitEnvFile(other, isLiteralEnvFile(other, isCompose)).filter(
        (each) => !each.isComment && withheld.has(each.name),
      )
      const byName = new Map(statements.map(({ name, text }) => [name, text]))
      return { ...file, text: file.text.replaceAll(/[^\n]+/g, (line) => byName.get(line.trim()) ?? line) }
    })
    const missing = new Set(document.variables)
    const env = { ...Object.fromEntries([...values].filter(([name]) => missing.has(name))), ...source.env }
    const { file } = await loadInWorker({ ...source, files, env }, signal)
    if (file === null || [...missing].some((name) => file.read.variables.has(name) && !(name in env)))
      continue
    const isConfirmed = toStackRequests(file, revision.stack).services.every(({ name, spec }) => {
      const image = document.images[name] ?? ''
      const fields = serviceFields(canonicalizeSpec(withBuildConstraint(spec, image), new Map()))
      return (
        (parseBuiltImage(image) !== null || toTaggedName(imageOf(spec)) === toTaggedName(image)) &&
        findDrift(fields, document.digests[name] ?? {}).every(
          (field) => IMAGE_FIELDS.test(field) || (field === 'replicas' && autoscaled.has(name)),
        )
      )
    })
    if (isConfirmed) return { ...source, files, env }
  }
  return null
}

const toTaggedName = (image: string): string =>
  image.replace(/^docker\.io\/(?:library\/)?/, '').replace(/(?::latest)?(?:@.*)?$/, '')

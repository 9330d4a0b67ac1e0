// Restores the stack files and automation rules that Swarmdeck stores. References to old nodes are replaced
// with references to the new nodes.
import { createHash, randomUUID } from 'node:crypto'
import type { TransferredRevision } from '#shared/state/alwaysOn.ts'
import { automationRule, type AutomationRule } from '#shared/state/automation.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import { isRecord, stableStringify } from '#shared/util/json.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { canonicalizeSpec, digestsOf, serviceFields } from '../services/index.ts'
import { importRevisions, revisionDocument, type StackStores, getSavedVariables } from '../stacks/index.ts'
import { mapConstraints, mapReference, mapSpec, type NodeMapping } from './nodeMapping.ts'
import type { RebuildTools } from './rebuildTools.ts'
import { withRestoredImage, type RestoredImages } from './restoreImages.ts'

type Files = Pick<ReturnType<typeof revisionDocument.parse>['source'], 'files' | 'compose'>

/**
 * Replaces old nodes with new nodes in the constraints of the Compose files. Also updates the variables
 * that those constraints use.
 */
export function mapStackFiles(
  { files, compose }: Files,
  variables: Readonly<Record<string, string>>,
  mapping: NodeMapping,
) {
  const nodeVariables = new Set(
    files.flatMap(({ text }) =>
      [...text.matchAll(/\bnode\.(?:id|hostname)\s*[=!]=\s*\$\{?(\w+)/gi)].map(([, name]) => name),
    ),
  )
  const mapEnvFile = (text: string): string =>
    mapConstraints(text, mapping).replaceAll(
      /^(\uFEFF?[ \t]*(?:export +)?(\w+) *= *["']?)([\w.-]+)/gm,
      (line, prefix: string, name: string, value: string) =>
        nodeVariables.has(name) ? prefix + mapReference(value, mapping) : line,
    )
  return {
    // Rewrite only Compose and .env files. Any other file may be the source of a Docker config, and must stay
    // identical to the restored config.
    files: files.map((file) => {
      if (compose.includes(file.path)) return { ...file, text: mapConstraints(file.text, mapping) }
      return /(?:^|\/)\.env$/.test(file.path) ? { ...file, text: mapEnvFile(file.text) } : file
    }),
    variables: Object.fromEntries(
      Object.entries(variables).map(([name, value]) => [
        name,
        (nodeVariables.has(name) ? mapReference : mapConstraints)(value, mapping),
      ]),
    ),
  }
}

function mapRevision(
  saved: TransferredRevision,
  specs: readonly RawSpec[],
  mapping: NodeMapping,
  images: RestoredImages,
) {
  const document = revisionDocument.parse(saved.document)
  const { files, variables } = mapStackFiles(document.source, saved.variables, mapping)
  const readDigests = (spec: RawSpec) => digestsOf(serviceFields(canonicalizeSpec(spec, new Map())))
  // Each revision stores hashes of the deployed fields to detect manual changes. Update the hashes too, or
  // the next deploy plan would report the new constraints as manual changes.
  for (const spec of specs) {
    const deployed = document.digests[spec.Name]
    if (deployed === undefined) continue
    const [before, after] = [
      readDigests(spec),
      readDigests(withRestoredImage(mapSpec(spec, mapping), images)),
    ]
    const fields = Object.keys({ ...before, ...after }).filter((field) => before[field] !== after[field])
    if (fields.some((field) => deployed[field] !== before[field])) continue
    document.digests[spec.Name] = Object.fromEntries([
      ...Object.entries(deployed).filter(([field]) => !fields.includes(field)),
      ...Object.entries(after).filter(([field]) => fields.includes(field)),
    ])
  }
  for (const [name, image] of Object.entries(document.images))
    document.images[name] = images.get(image) ?? image
  const revision = { ...saved.revision, id: randomUUID() }
  return { ...saved, revision, document: { ...document, source: { ...document.source, files } }, variables }
}

/**
 * Imports a stack's revisions from the backup. If the stack already has revisions in this swarm, only the
 * backup's latest revision is imported.
 */
export async function restoreRevisions(
  { name, revisions }: ClusterDefinition['stacks'][number],
  {
    swarmId,
    specs,
    mapping,
    images,
  }: {
    readonly swarmId: string
    readonly specs: readonly RawSpec[]
    readonly mapping: NodeMapping
    readonly images: RestoredImages
  },
  stacks: StackStores,
): Promise<void> {
  const mapped = revisions.map((each) => mapRevision(each, specs, mapping, images))
  const latest = mapped.at(-1)
  const [current] = stacks.revisions.list(swarmId, name)
  if (current === undefined || latest === undefined) {
    await importRevisions(stacks, swarmId, mapped)
    return
  }
  const variables = getSavedVariables(current, stacks.variables)
  if (
    stableStringify([current.document.source, current.document.images, variables]) ===
    stableStringify([latest.document.source, latest.document.images, latest.variables])
  )
    return
  await importRevisions(stacks, swarmId, [
    { ...latest, revision: { ...latest.revision, at: new Date().toISOString() } },
  ])
}

const deriveUuid = (text: string): string =>
  createHash('sha256')
    .update(text)
    .digest('hex')
    .replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5')

/**
 * Returns the backed-up automation rules that this connection does not have yet. The rules are disabled.
 * @param destination the backup destination to use if a rule's own destination is not configured
 */
export function planRules(
  definition: ClusterDefinition,
  mapping: NodeMapping,
  destination: string,
  tools: RebuildTools,
) {
  const connectionId = tools.connection.id
  const serviceNames = new Map(definition.services.map(({ id, name }) => [id, name]))
  const mapValue = (value: unknown, key: string): unknown => {
    if (Array.isArray(value)) return value.map((each) => mapValue(each, key))
    if (isRecord(value))
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, mapValue(each, name)]))
    if (typeof value !== 'string') return value
    if (key === 'destination') return tools.destinationNames().includes(value) ? value : destination
    return ['node', 'nodes', 'together'].includes(key)
      ? mapReference(value, mapping)
      : (serviceNames.get(value) ?? value)
  }
  const rules: AutomationRule[] = []
  const unreadable: string[] = []
  for (const { answered: _, changedBy: __, ...saved } of definition.rules) {
    // The new ID is deterministic, so that a resumed restore does not add the rule twice. It differs from the
    // saved ID, so that the original cluster's rule is not overwritten.
    const id = deriveUuid(`${connectionId} ${saved.id}`)
    if (
      saved['fromLabels'] === true ||
      [id, saved.id].some((each) => tools.rules.find(each)?.connectionId === connectionId)
    )
      continue
    const owner = { by: tools.caller.user, tokenId: tools.caller.access?.id ?? null }
    const actions = mapValue(saved['actions'], '')
    const { data } = automationRule.safeParse({
      ...saved,
      ...owner,
      id,
      connectionId,
      actions,
      on: false,
      problem: null,
    })
    if (data === undefined) unreadable.push(saved.name)
    else rules.push(data)
  }
  return { rules, unreadable }
}

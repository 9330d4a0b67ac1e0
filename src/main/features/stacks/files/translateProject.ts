// Translates a Compose project into stack files, and translates its later versions with the same choices.
import { isScalar, type YAMLMap } from 'yaml'
import { addConstraints } from '#shared/compose/addConstraint.ts'
import { findBeforeService } from '#shared/compose/beforeCommands.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { getPath, listOf, recordOf, textOf } from '#shared/util/json.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { dropKey, mapIn, seqIn } from '#shared/yaml/yamlNodes.ts'
import { adaptStack, type AdaptResult } from '#core/compose/adaptToSwarm/adaptStack.ts'
import type { AdaptOptions } from '#core/compose/adaptToSwarm/ruleContext.ts'
import { withRoutes } from '#core/compose/projectRoutes.ts'
import { withoutBuildNames } from './builtImages.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { VariableStore } from '../revisions/variableStore.ts'
import type { ShareProfiles } from '../../storage/index.ts'
import { digestComposeFiles, type GitSource } from './readRepository.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'

export function translateProject(source: StackSource, options: AdaptOptions): AdaptResult {
  const { unread: _, ...result } = adaptStack(source, options)
  if (source.git === undefined) return result
  // Otherwise, the translation would count as an edit once the commit no longer exists.
  const git = { ...source.git, composeDigest: digestComposeFiles(result.source) }
  return { ...result, source: { ...result.source, git } }
}

/** A rollback restores an older record, but must not change the commands before later releases. */
export function readLatestCommands(history: readonly StoredRevision[]): AdaptChoices {
  for (const { source, restores } of history.map(({ document }) => document)) {
    if (restores !== undefined || !source.files.some(({ text }) => text.includes('.before'))) continue
    const found = Object.entries(readProjectRecord(source)?.choices ?? {}).filter(([id]) =>
      findBeforeService(id.replace(/Entrypoint$/, '')),
    )
    if (found.length > 0) return Object.fromEntries(found)
  }
  return {}
}

/** A merge base gets the revision's own choices, so that a later command does not count as an edit. */
export type Translate = (committed: GitSource, options?: { readonly isBase: boolean }) => GitSource

/** Returns null if the revision is an ordinary stack. */
export function createTranslator(
  last: StoredRevision,
  { variables, shares }: { readonly variables: VariableStore; readonly shares: Pick<ShareProfiles, 'list'> },
  earlier: readonly StoredRevision[] = [],
  chosen: AdaptChoices = {},
): Translate | null {
  const { revision, document } = last
  const { source } = document
  const record = readProjectRecord(source)
  if (record === null) return null
  const env = { ...variables.getKnown(revision.id) }
  const options = {
    stack: revision.stack,
    env,
    shares: shares.list(),
    isLocal: record.local,
    deployed: source,
    earlier: earlier.map((each) => each.document.source),
  }
  return (committed, { isBase } = { isBase: false }) => {
    const choices = {
      ...record.choices,
      ...(!isBase && { ...readLatestCommands([last, ...earlier]), ...chosen }),
    }
    const translated = translateProject(
      { ...committed, profiles: source.profiles },
      { ...options, choices },
    ).source
    return { ...translated, git: translated.git ?? committed.git }
  }
}

/** Maps each service to the constraint that pins it to a node. */
export function listPins(source: StackSource): Map<string, string> {
  return new Map(
    listServices(source).flatMap(([key, service]) =>
      listOf(getPath(service, 'deploy', 'placement', 'constraints'))
        .map(textOf)
        .flatMap((each) => (namesNode(each) ? [[key, each] as const] : [])),
    ),
  )
}

const listServices = ({ files, compose }: StackSource) =>
  files
    .filter(({ path }) => compose.includes(path))
    .flatMap(({ text }) => Object.entries(recordOf(parseComposeRoot(text)['services'])))

/**
 * Removes the image names, routes and pins that plans added to a project's files, so that they cannot cause a merge conflict.
 * `restore` adds the pins to the merged files, unless a service is gone or has its own pin by then.
 */
export function setAsideGenerated(deployed: StackSource, translated: StackSource) {
  const own = listPins(translated)
  const pins = [...listPins(deployed)].filter(([service]) => !own.has(service))
  const unnamed = withRoutes(withoutBuildNames(deployed), {})
  const restore = (merged: StackSource): StackSource => {
    const [services, pinned] = [new Map(listServices(merged)), listPins(merged)]
    const kept = pins.filter(([service]) => services.has(service) && !pinned.has(service))
    // If the files cannot be edited, the plan reports the missing pin.
    return addConstraints(merged, new Map(kept)) ?? merged
  }
  return { source: withoutPins(unnamed, pins), restore }
}

export function withoutPins(
  source: StackSource,
  pins: ReadonlyArray<readonly [string, string]>,
): StackSource {
  const files = source.files.map((file) => {
    if (!source.compose.includes(file.path) || pins.length === 0) return file
    const yaml = new YamlFile(file.path, file.text)
    for (const [service, pin] of pins) removeConstraint(mapIn(yaml.root, 'services', service), pin)
    return { ...file, text: yaml.text() }
  })
  return { ...source, files }
}

function removeConstraint(service: YAMLMap | null, constraint: string): void {
  const [deploy, placement] = [mapIn(service, 'deploy'), mapIn(service, 'deploy', 'placement')]
  const constraints = placement && seqIn(placement, 'constraints')
  if (!service || !deploy || !placement || !constraints) return
  constraints.items = constraints.items.filter((item) => !isScalar(item) || item.value !== constraint)
  if (constraints.items.length === 0) dropKey(placement, 'constraints')
  if (placement.items.length === 0) dropKey(deploy, 'placement')
  if (deploy.items.length === 0) dropKey(service, 'deploy')
}

// Upgrades a stack to the current version of its template, keeping the user's edits.
import { byName } from '#shared/text/naturalSort.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import {
  mergeStackFiles,
  type FindBase,
  type MergedSource,
  type MergeOptions,
} from '../files/mergeStackFiles.ts'
import { fillTemplate, type TemplateTarget } from './fillTemplate.ts'
import { digestOf, type TemplateOrigin, type Template } from './template.ts'

/**
 * Whether the template has changed since the stack was deployed. Returns false if the template's app version
 * is older than the deployed version, so that a downgrade is never offered. A series such as 3.7 stands for
 * its newest release, so it is not older than 3.7.11.
 */
export const isNewer = (
  { entry, digest, legacyDigest }: Template,
  created: Pick<TemplateOrigin, 'digest' | 'version'>,
): boolean =>
  ![digest, legacyDigest].includes(created.digest) &&
  (created.version.startsWith(`${entry.version}.`) || byName(entry.version, created.version) >= 0)

/** Upgrades the stack's files, and keeps its passwords, variables and edits. Throws the same errors as `fillTemplate`. */
export async function upgradeTemplate(
  template: Template,
  deployed: StackSource & Required<Pick<StackSource, 'template'>>,
  stack: string,
  target: TemplateTarget,
  options: MergeOptions,
): Promise<MergedSource> {
  const { answers, compose, files: digests } = deployed.template
  const previousValues = options.variables
  const created = await fillTemplate(
    template,
    { stack, answers, previousValues, previousCompose: compose },
    target,
    options.signal,
  )
  const files = created.files.filter(({ path }) => deployed.kept?.includes(path) !== true)
  const findBase: FindBase = (path) => {
    if (path === created.compose[0]) return { path, text: compose, encoding: 'utf8' }
    if (!Object.hasOwn(digests, path)) return undefined
    // Only a digest of the other files is stored, because they may contain passwords.
    return (
      [...deployed.files, ...files].find(
        (file) => file.path === path && digestOf(file.text) === digests[path],
      ) ?? null
    )
  }
  const { source, conflicts } = await mergeStackFiles(findBase, deployed, { ...created, files }, options)
  // Return only changed variables. The others are inherited from the previous revision.
  const env = Object.fromEntries(
    Object.entries(created.env).filter(([name, value]) => previousValues[name] !== value),
  )
  return { source: { ...source, env, ...(created.template && { template: created.template }) }, conflicts }
}

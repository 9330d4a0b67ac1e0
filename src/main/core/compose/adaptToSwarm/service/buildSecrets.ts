// Moves the secrets of builds to the project's record, which names their files and variables but has no values.
import { isNode } from 'yaml'
import type { ProjectBuild } from '../../../../../shared/compose/projectRecord.ts'
import { getPath, listOf, textOf } from '../../../../../shared/util/json.ts'
import { dropKey, mapIn, plainOf, valueOf } from '../../../../../shared/yaml/yamlNodes.ts'
import { foldersOf, rebasePath } from '../relativePaths.ts'
import type { RuleContext } from '../ruleContext.ts'

const sourceOf = (use: unknown): string => textOf(getPath(use, 'source') ?? use)

const listUses = (definitions: readonly RuleContext[], key: string, ...path: string[]): unknown[] =>
  definitions.flatMap(({ node }) => listOf(getPath(plainOf(valueOf(node, key)), ...path)))

const listFiles = ({ stack }: RuleContext) => stack.compose.flatMap((path) => stack.yaml(path) ?? [])

/** @param uses the items of `build.secrets` */
export const readBuildSecrets = (context: RuleContext, uses: unknown): ProjectBuild['secrets'] =>
  listOf(uses).map((use) => {
    const id = textOf(getPath(use, 'target')) || sourceOf(use)
    for (const file of listFiles(context).toReversed()) {
      const node = valueOf(mapIn(file.root, 'secrets'), sourceOf(use))
      const secret = isNode(node) ? plainOf(file.expand(node)) : null
      const [path, environment] = ['file', 'environment'].map((key) => textOf(getPath(secret, key)))
      const [from, to] = foldersOf({ ...context, file })
      if (path) return { id, file: from === to ? path : rebasePath(path, from, to) }
      if (environment) return { id, environment }
    }
    return { id }
  })

/** A secret that only builds use must not become a secret of the swarm. */
export function dropBuildSecrets(context: RuleContext): void {
  const definitions = [...context.stack.services.values()].flat()
  for (const { root } of listFiles(context)) {
    const secrets = mapIn(root, 'secrets')
    if (root === null || secrets === null) continue
    const mounted = listUses(definitions, 'secrets').map(sourceOf)
    for (const name of listUses(definitions, 'build', 'secrets').map(sourceOf))
      if (!mounted.includes(name)) dropKey(secrets, name)
    if (secrets.items.length === 0) dropKey(root, 'secrets')
  }
}

// Moves the secrets of builds to the project's record, which names their files and variables but has no values.
import type { ProjectBuild } from '#shared/compose/projectRecord.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import { dropKey, mapIn, plainOf, textIn } from '#shared/yaml/yamlNodes.ts'
import type { AdaptContext, RuleContext } from '../ruleContext.ts'

const sourceOf = (use: unknown): string => textOf(getPath(use, 'source') ?? use)

/** @param uses the items of `build.secrets` */
export const readBuildSecrets = ({ stack }: RuleContext, uses: unknown): ProjectBuild['secrets'] =>
  listOf(uses).map((use) => {
    const id = textOf(getPath(use, 'target')) || sourceOf(use)
    const secret = mapIn(stack.root, 'secrets', sourceOf(use))
    const [file, environment] = [textIn(secret, 'file'), textIn(secret, 'environment')]
    return file ? { id, file } : environment ? { id, environment } : { id }
  })

/** A secret that only builds use must not become a secret of the swarm. */
export function dropBuildSecrets({ root, services }: AdaptContext): void {
  const secrets = mapIn(root, 'secrets')
  if (secrets === null) return
  const listUses = (...path: string[]) =>
    [...services.values()].flatMap(({ node }) => listOf(getPath(plainOf(node), ...path)).map(sourceOf))
  const mounted = listUses('secrets')
  for (const name of listUses('build', 'secrets')) if (!mounted.includes(name)) dropKey(secrets, name)
  if (secrets.items.length === 0) dropKey(root, 'secrets')
}

// Tells what a service's built image contains, from its Dockerfile and ignore file.
import { posix } from 'node:path'
import { readDockerfileStages, type DockerfileStages } from '../../dockerfileStages.ts'
import { readReferencedFile, toProjectPath } from '../referencedFiles.ts'
import { expandPath, expandVariables, type RuleContext } from '../ruleContext.ts'

/** Returns the service's build context relative to the project root, or undefined if it is not built. */
export function buildContextOf(context: RuleContext): string | undefined {
  const build = context.stack.builds.get(context.service ?? '')
  return build && toProjectPath(context, expandPath(context, build.context))
}

/** Returns null if the service is not built, or if its Dockerfile was not read. */
export function readStages(context: RuleContext): DockerfileStages | null {
  const build = context.stack.builds.get(context.service ?? '')
  if (build === undefined) return null
  const expand = (text = '') => expandVariables(context, text)
  const text =
    build.inline === undefined
      ? readReferencedFile(context, expandPath(context, posix.join(build.context, build.dockerfile)))
      : expand(build.inline)
  const args = build.args.flatMap((arg) => {
    const [name = '', value = context.stack.lookup(name)] = expand(arg).split(/=(.*)/s)
    return value === undefined ? [] : [[name, value] as const]
  })
  return text === null ? null : readDockerfileStages(text, expand(build.target), Object.fromEntries(args))
}

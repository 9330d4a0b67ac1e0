// Tells what a service's built image contains, from its Dockerfile and ignore file.
import { posix } from 'node:path'
import { BASE_IMAGE_LABEL } from '#shared/databases/baseImage.ts'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import { ensureMap, seqIn } from '#shared/yaml/yamlNodes.ts'
import { readDockerignore } from '../../dockerignore.ts'
import { listDockerfileNames, readDockerfileStages, type DockerfileStages } from '../../dockerfileStages.ts'
import { readReferencedFile, toProjectPath } from '../referencedFiles.ts'
import { expandPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import { setAssignment } from './assignments.ts'
import { parseMount } from './parseMount.ts'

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
      ? (listDockerfileNames(expandPath(context, posix.join(build.context, build.dockerfile)))
          .map((path) => readReferencedFile(context, path))
          .find((each) => each !== null) ?? null)
      : expand(build.inline)
  const args = build.args.flatMap((arg) => {
    const [name = '', value = context.stack.lookup(name)] = expand(arg).split(/=(.*)/s)
    return value === undefined ? [] : [[name, value] as const]
  })
  return text === null ? null : readDockerfileStages(text, expand(build.target), Object.fromEntries(args))
}

/** Returns a function that tells whether the build ignores a path of its context. */
export function readIgnoreRules(context: RuleContext): (path: string) => boolean {
  const { context: folder = '.', dockerfile = '' } = context.stack.builds.get(context.service ?? '') ?? {}
  const read = (name: string) => readReferencedFile(context, expandPath(context, posix.join(folder, name)))
  return readDockerignore(read(`${dockerfile}.dockerignore`) ?? read('.dockerignore') ?? '')
}

/** Returns the database's image that the service is built from. A conversion keeps the image that is running. */
export function findBuiltDatabase(context: RuleContext): string | undefined {
  const { baseImage: image = '', hasOwnCommand } =
    (context.stack.conversion ? null : readStages(context)) ?? {}
  // With its own command and nowhere to keep data, the service only uses the image's tools.
  const hasWritableMount = seqIn(context.node, 'volumes')?.items.some(
    (item) => parseMount(context, item)?.readOnly !== true,
  )
  const isDatabase = !image.includes('$') && isDatabaseImage({ image, labels: {} })
  return isDatabase && (!hasOwnCommand || hasWritableMount) ? image : undefined
}

export function labelBuiltDatabase(context: RuleContext): void {
  const image = findBuiltDatabase(context)
  if (image === undefined) return
  context.propose({
    key: 'deploy',
    idSuffix: 'baseImage',
    effect: 'changed',
    title: `The service counts as a database, because it is built from ${image}`,
    reason: 'Backups and the checks before a change treat databases differently.',
    switchable: false,
  })
  setAssignment(ensureMap(context.node, 'deploy'), 'labels', BASE_IMAGE_LABEL, image)
}

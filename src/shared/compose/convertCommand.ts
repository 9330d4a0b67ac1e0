// Converts pasted `docker run` and `docker service create` commands to a Compose file.
import { Document } from 'yaml'
import { AppError } from '../errors.ts'
import { applyAssignments } from './applyAssignments.ts'
import { flagConverters } from './commandFlags.ts'
import { type DockerCommand, isDockerCommand } from './parseDockerCommand.ts'
import { parseShellScript } from './parseShellScript.ts'
import { type ComposeTree, ServiceBuilder, toKey } from './serviceBuilder.ts'
import { createUniqueNamer } from './uniqueNames.ts'
import { createVolumeNamer } from './volumeNames.ts'

export interface SkippedFlag {
  readonly flag: string
  readonly reason: string
}

export interface ConvertedCommand {
  /** A suggested stack name. */
  readonly name: string
  /** Has one service for each command, and lists `skipped` in a comment. */
  readonly compose: string
  readonly skipped: readonly SkippedFlag[]
}

/** The name is used twice in `STACK_SERVICE`, which may have 63 characters. */
const MAX_NAME_LENGTH = 30

/** Returns null if the text has no such command. */
export function convertCommand(text: string): ConvertedCommand | { readonly error: string } | null {
  if (/^[ \t]*services:/m.test(text)) return null
  // `# docker run` is a root prompt only if the text has no other command.
  const script = [text, text.replace(/^[ \t]*# (?=docker )/gm, '')]
    .map(parseShellScript)
    .find(({ commands }) => commands.some(isDockerCommand))
  if (script === undefined) return null
  if (script.missingQuote !== null) return { error: `The closing quote (${script.missingQuote}) is missing.` }
  try {
    return convertScript(script.commands)
  } catch (error) {
    if (error instanceof AppError) return { error: error.message }
    throw error
  }
}

function convertScript(commands: readonly (readonly string[])[]): ConvertedCommand {
  const statements = applyAssignments(commands)
  const tree: ComposeTree = new Map()
  const nameVolume = createVolumeNamer(statements.flatMap(({ command }) => command?.flags ?? []))
  const reserveName = createUniqueNamer()
  let name = ''
  const skipped = statements.flatMap(({ words, command }) => {
    if (command === null) return { flag: summarize(words), reason: 'This command is not run.' }
    name = reserveName(suggestName(command))
    return addService(new ServiceBuilder(tree, name, command, nameVolume), command)
  })
  // Docker reads YAML 1.1, in which an unquoted `yes` or `22:22` is not a string.
  const document = new Document(tree, { compat: 'yaml-1.1', aliasDuplicateObjects: false })
  if (skipped.length > 0) {
    const lines = skipped.map(({ flag, reason }) => `   ${`${flag}: ${reason}`.replace(/[\s\u0085]+/g, ' ')}`)
    document.commentBefore = [' Not converted:', ...lines].join('\n')
  }
  return { name, compose: document.toString({ lineWidth: 0, nullStr: '' }), skipped }
}

/** Omits the arguments, which may contain a password. */
const summarize = (words: readonly string[]): string =>
  `${/^(sudo )?(docker \w+( create)?|(export )?[^\s=]*=?)/.exec(words.join(' '))?.[0]} …`

function suggestName({ flags, image }: DockerCommand): string {
  const repository = image.split('/').at(-1)?.split(/[:@]/)[0] ?? ''
  return toKey(flags.findLast(({ name }) => name === 'name')?.value ?? repository)
    .replaceAll('.', '-')
    .slice(0, MAX_NAME_LENGTH)
    .replace(/[_-]+$/, '')
}

function addService(service: ServiceBuilder, { image, args, flags, prefix }: DockerCommand): SkippedFlag[] {
  service.set('image', image)
  if (args.length > 0) service.set('command', args)
  const skipped = prefix.map((flag) => ({ flag, reason: 'It applies only to the Docker CLI.' }))
  for (const { name, value, text } of flags) {
    if (name === 'name') continue
    const convert = flagConverters.get(name)
    const reason =
      convert === undefined ? 'It has no direct equivalent in a stack file.' : convert(value, service)
    if (typeof reason === 'string') skipped.push({ flag: text, reason })
  }
  return skipped
}

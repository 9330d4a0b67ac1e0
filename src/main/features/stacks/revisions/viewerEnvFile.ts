// Reduces an env file to the values that a viewer may read. Comments often hold old passwords, so they are removed.
import type { StackFile } from '#shared/model/swarm/stack.ts'
import type { ComposeService } from '#core/compose/composeFile.ts'
import { unescapeTemplate } from '#core/compose/swarmTemplates.ts'
import { splitEnvFile } from './stripSecretsFromFiles.ts'

interface EnvFileView {
  /** True for Docker's syntax, in which quotes and `#` are part of a value. */
  readonly isLiteral: boolean
  /** Returns the text to show after `NAME=`, or null to hide it. */
  readonly show: (name: string, text: string, value: string) => string | null
  /** Returns the text to put after the name of a hidden value. */
  readonly hide: (name: string) => string
}

export function toViewerEnvFile(file: StackFile, { isLiteral, show, hide }: EnvFileView): StackFile {
  const statements = splitEnvFile(file, isLiteral)
  const effective = new Map(statements.filter(({ isComment }) => !isComment).map((each) => [each.name, each]))
  const lines = statements.map((statement) => {
    const { text, name, prefix, isComment } = statement
    // A line without an assignment is a variable name, or stray text such as a part of a key.
    if (isComment || name === '') return /^\s*(?:[A-Z_][A-Z\d_]*|[a-z]+_[a-z_]+)\s*$/.test(text) ? text : ''
    const value = text.slice(prefix.length).replace(/^\s*[=:]|\r$/g, '')
    const shown = effective.get(name) === statement ? show(name, value, statement.value) : null
    return prefix + (shown === null ? hide(name) : `=${shown}`)
  })
  return { ...file, encoding: 'utf8', text: lines.join('\n') }
}

/** The `NAME=value` entries that Docker shows for these services, also without the escapes for its templates. */
export const listAssignments = (services: readonly ComposeService[]): ReadonlySet<string> =>
  new Set(
    services
      .flatMap(({ environment = {} }) => Object.entries(environment).map((entry) => entry.join('=')))
      .flatMap((text) => [text, unescapeTemplate(text)]),
  )

/** Formats a value for `.env`. The original text can also have a comment or an unused default. */
export const formatDotEnvValue = (value: string): string =>
  /^[^\s"'$#\\]*$/.test(value) ? value : JSON.stringify(value).replaceAll('$', '\\$')

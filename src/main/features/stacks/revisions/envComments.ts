// People keep old passwords in the comments of env files, so comments stay out of the swarm.
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { LITERAL_HEADER } from '#shared/compose/parseEnvStatement.ts'
import { splitEnvFile } from './stripSecretsFromFiles.ts'

export type EnvStatement = ReturnType<typeof splitEnvFile>[number]

/** Returns the variable that a statement sets or lists without a value. Undefined for comments and other text. */
export const findVariableName = ({ name, text, isComment }: EnvStatement): string | undefined =>
  isComment ? undefined : name || /^\s*(?:export\s+)?([^\s#]+)\s*$/.exec(text)?.[1]

/** Only for Compose's syntax. In Docker's, a `#` is part of the value. */
export function withoutTrailingComment({ text, rawValue }: EnvStatement): string {
  const value = rawValue.trimStart()
  const length = /^(["'])(?:\\[^]|(?!\1)[^\\])*\1/.exec(value)?.[0].length ?? value.indexOf(' #')
  if (length === -1 || length === value.length) return text
  const statement = text.trimEnd().slice(0, length - value.length)
  return statement.trimEnd() + (text.endsWith('\r') ? '\r' : '')
}

export const withoutComments = (file: StackFile, isLiteral: boolean): StackFile => ({
  ...file,
  encoding: 'utf8',
  text: splitEnvFile(file, isLiteral)
    .filter((each) => findVariableName(each) !== undefined || ['', LITERAL_HEADER].includes(each.text.trim()))
    .map((each) => (isLiteral ? each.text : withoutTrailingComment(each)))
    .join('\n'),
})

// Applies the `NAME=value` lines of a pasted script to the Docker commands that follow them.
import { AppError } from '../errors.ts'
import { type DockerCommand, type DockerFlag, parseDockerCommand } from './parseDockerCommand.ts'
import { splitPair } from './serviceBuilder.ts'
import { MAX_COMMAND_CHARS } from '../text/sizeLimits.ts'

export interface Statement {
  readonly words: readonly string[]
  /** Null for any other command. */
  readonly command: DockerCommand | null
}

const ASSIGNMENT = /^[a-z_]\w*=/i
const VARIABLE = /\$\$|\$\{(\w+)(?:(:?)[-?][^{}]*)?\}/g
/** An array, or the output of a command. */
const UNKNOWN_VALUE = /^\(|\?\}/

/** Omits the assignments that were applied. The editor asks for the variables that remain. */
export function applyAssignments(lines: readonly (readonly string[])[]): Statement[] {
  // Only a shell can tell which branch assigns a value.
  if (lines.some(([first = '']) => /^(if|case|for|while|until|test|\[\[?)$/.test(first)))
    return lines.map((words) => ({ words, command: parseDockerCommand(words) }))

  const variables = new Map<string, { value: string; statement: Statement }>()
  const applied = new Set<Statement>()
  let addedChars = 0
  const lookUp = (name: string): string | undefined => {
    const variable = variables.get(name)
    if (variable === undefined) return undefined
    applied.add(variable.statement)
    addedChars += variable.value.length
    if (addedChars > MAX_COMMAND_CHARS)
      throw new AppError('input.invalid', 'The variables make the commands too long. Paste fewer commands.')
    return variable.value
  }
  const expand = (word: string): string =>
    word.replace(VARIABLE, (written: string, name: string = '', colon?: string) => {
      const value = variables.get(name)?.value ?? ''
      // Depending on its quotes, a whole word such as `$OPTIONS` may become several words or none.
      const isAmbiguous = written === word && !/^\S+$/.test(value)
      return isAmbiguous || (colon === ':' && value === '') ? written : (lookUp(name) ?? written)
    })
  const fillEnv = (flag: DockerFlag): DockerFlag => {
    const value = flag.name === 'env' ? lookUp(flag.value) : undefined
    return value === undefined ? flag : { ...flag, value: `${flag.value}=${value}` }
  }
  const assign = (word: string): Statement => {
    const statement = { words: [word], command: null }
    const [name, value] = splitPair(expand(word))
    if (value === null || UNKNOWN_VALUE.test(value)) variables.delete(name)
    else variables.set(name, { value, statement })
    return statement
  }

  return lines
    .flatMap((words): Statement | Statement[] => {
      const operands = words.slice(words[0] === 'export' ? 1 : 0)
      if (operands.every((word) => ASSIGNMENT.test(word))) return operands.map(assign)
      if (words[0] === 'unset' || words[0] === 'read') for (const name of words) variables.delete(name)
      const command = parseDockerCommand(words.map(expand))
      // In `A=2 docker run -e A`, an earlier value of A does not apply.
      if (command === null || command.prefix.some((each) => ASSIGNMENT.test(each))) return { words, command }
      return { words, command: { ...command, flags: command.flags.map(fillEnv) } }
    })
    .filter((statement) => !applied.has(statement))
}

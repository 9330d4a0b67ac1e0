// Reads options from a database server's command, even if it is wrapped in a shell.

const SHELL = /(?:^|\/)(?:ba|a|da)?sh$/
const SHELL_WORD = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\s"';&|])+/g

/** Splits like a shell and removes quotes. Variables and substitutions stay as written. */
export const splitWords = (text: string): string[] =>
  (text.match(SHELL_WORD) ?? []).map((word) => word.replaceAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'/g, '$1$2'))

/**
 * If the command has the form `sh -c SCRIPT`, returns the words of the script. Otherwise returns the command
 * unchanged.
 */
export function commandWords(command: readonly string[]): readonly string[] {
  const flag = command.findIndex(
    (word, index) => /^-\w*c$/.test(word) && command.slice(0, index).some(isShell),
  )
  return flag === -1 ? command : command.slice(flag + 1).flatMap(splitWords)
}

const isShell = (word: string): boolean => SHELL.test(word)

/**
 * Returns the value of the last option that has one of `names`. Accepts `--port 1`, `--port=1`, `-p 1`, `-p1` and
 * PostgreSQL's `-c port=1`. Dashes and underscores in a long name are interchangeable.
 */
export function optionValue(words: readonly string[], ...names: readonly string[]): string | null {
  let found: string | null = null
  for (const [index, word] of words.entries()) {
    const option = words[index - 1] === '-c' ? `--${word}` : word.replace(/^-c(?=\w+=)/, '--')
    const [, name = '', value] =
      /^(--[\w.-]+)(?:[= ](.*))?$/s.exec(option) ?? /^(-\w)(.+)?$/s.exec(option) ?? []
    if (names.includes(name.replaceAll('_', '-'))) found = value ?? words[index + 1] ?? null
  }
  return found
}

/** Reads a variable from a list of `NAME=value`. The last entry wins, and an empty value counts as unset. */
export const variableValue = (env: readonly string[], name: string): string | null =>
  env.findLast((each) => each.startsWith(`${name}=`))?.slice(name.length + 1) || null

/** Redis Stack and Valkey read extra options from these variables. */
export const REDIS_OPTION_VARIABLES = ['REDIS_ARGS', 'VALKEY_EXTRA_FLAGS']

/** All arguments that the server receives, from its command and its variables. */
export const serverArgs = (command: readonly string[], env: readonly string[]): string[] => [
  ...commandWords(command),
  ...REDIS_OPTION_VARIABLES.flatMap((name) => splitWords(variableValue(env, name) ?? '')),
]

const SERVER =
  /(?:^|\/)(?:postgres|mysqld|mariadbd|mongod|(?:redis|valkey)(?:-stack)?-server|[\w-]*entrypoint\.sh)$|\.conf$/

/** Whether a database image's command starts the server, and not a client such as pg_dump or redis-cli. */
export function runsServer(command: readonly string[]): boolean {
  const words = commandWords(command)
  if (words.includes('--sentinel')) return false
  const script = words === command ? null : (command.at(-1) ?? '')
  const programs = (script?.split(/[;&|\n]+/).map(splitWords) ?? [command]).map((each) =>
    each.find((word) => word !== 'exec' && !/^\w+=/.test(word)),
  )
  if (script === null && (programs[0]?.startsWith('-') ?? true)) return true
  return programs.some((program) => SERVER.test(program ?? ''))
}

const CLIENT =
  /(?:^|\/)(?:psql|pg_(?:dump(?:all)?|restore|basebackup|receivewal|isready)|(?:create|vacuum|reindex)db|mysql(?:dump|pump|admin|check)?|mariadb(?:-(?:dump|admin|check|backup))?|mariabackup|mongo(?:sh|dump|restore|export|import)?|(?:redis|valkey)-cli|(?:(?:db|pg|mysql|mongo|redis)[-_]?)?(?:backup|dump)\.sh)$/
const UTILITY =
  /^(?:[:[\d]|#.*|\[\[|bzip2|cat|cd|chmod|chown|cp|date|done|echo|exit|export|fi|find|for|gzip|head|ls|mkdir|mv|printf|rm|set|sleep|sort|tail|tar|test|touch|trap|true|uniq|wait|xargs|xz|zstd)$/
const PREFIX = /^(?:exec|while|until|do|if|then|else|!|\w+=.*)$/
const LAUNCHER = /(?:^|\/)(?:pg_ctl(?:cluster)?|patroni|mysqld_safe|mariadbd-safe)$/

/**
 * Whether a database image's command runs only clients. An unknown program or script may start the server,
 * so it counts as a client only if the data folder has no mount and there is another sign of a client.
 */
export function runsOnlyClients(
  command: readonly string[],
  { mountsData, hasRemoteHost }: Readonly<Record<'mountsData' | 'hasRemoteHost', boolean>>,
): boolean {
  if (runsServer(command)) return false
  const lines =
    commandWords(command) === command
      ? [command]
      : (command.at(-1) ?? '')
          .replaceAll(/\\\n|\$\([^()]*\)/g, '')
          .split(/[;&|\n()]+/)
          .map(splitWords)
  const statements = lines.map((words) => words.filter((word) => !PREFIX.test(word) && !isShell(word)))
  const programs = statements.filter(([program]) => program !== undefined && !UTILITY.test(program))
  const unknown = programs.filter(([program = '']) => !CLIENT.test(program))
  if (unknown.length === 0) return programs.length > 0 || !mountsData
  if (mountsData || unknown.flat().some((word) => SERVER.test(word) || LAUNCHER.test(word))) return false
  return (
    hasRemoteHost || programs.some(([program = '']) => CLIENT.test(program) && /dump|backup/.test(program))
  )
}

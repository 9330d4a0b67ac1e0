// Splits a command line into flags and operands, in the syntax of the Docker CLI. `options.ts` validates the values.
import { parseArgs } from 'node:util'
import { AppError } from '#shared/errors.ts'
import { describeUnknown, type StackVerb } from '../arguments.ts'
import { flagsByVerb, isComposeOnly } from './flags.ts'

export const TRUE_PATTERN = /^(1|t|true)$/i

/** `ssh-keygen -l` prints the fingerprint between the key's size and its comment. */
function findFingerprint(text: string | undefined): string | undefined {
  const found = text?.match(/SHA256:\S+/g)
  return found?.length === 1 ? found[0] : text
}

export type TargetFlags = ReturnType<typeof readFlags>['target']

/** Throws AppError `input.invalid` for an unknown flag or a missing value. */
export function readFlags(verb: StackVerb, args: readonly string[]) {
  const invalid = (message: string, hint = `See swarmdeck ${verb} --help.`) =>
    new AppError('input.invalid', message, { hint })
  const flags = flagsByVerb[verb]
  const { tokens } = parseArgs({
    // The Docker CLI accepts `-c=FILE` and `-d=false`, but Node's parser does not.
    args: args.map((arg) => {
      const flag = flags.find(({ short }) => short !== undefined && arg.startsWith(`-${short}=`))
      return flag === undefined ? arg.replace(/^--no-TTY/, '--no-tty') : `--${flag.name}${arg.slice(2)}`
    }),
    options: Object.fromEntries(
      flags.map(({ name, short, value }) => [
        name,
        { type: value ? 'string' : 'boolean', ...(short !== undefined && { short }) } as const,
      ]),
    ),
    strict: false,
    tokens: true,
  })
  const valuesByFlag = new Map<string, string[]>()
  const allValues = (name: string) => valuesByFlag.get(name) ?? []
  const lastValue = (name: string) => allValues(name).at(-1)
  const isOn = (name: string) => TRUE_PATTERN.test(lastValue(name) ?? '')
  const hasCommand = verb === 'exec' || verb === 'run'
  const operands = tokens.filter((token) => token.kind === 'positional')
  // The options after the service belong to its command.
  const end = hasCommand ? (operands[0]?.index ?? Infinity) : Infinity
  const positionals = hasCommand ? args.slice(end) : operands.map(({ value }) => value)
  for (const token of tokens) {
    if (token.kind !== 'option' || token.index > end) continue
    const isPort = verb === 'run' && token.rawName === '-p' && /^[\d.]+:\d/.test(token.value ?? '')
    if (isPort || isComposeOnly(verb, token.rawName))
      throw invalid(
        `swarmdeck ${verb} does not support Compose’s option ${isPort ? '--publish' : token.rawName}.`,
        hasCommand && ['-d', '--detach'].includes(token.rawName)
          ? 'For a command that must outlast the terminal, add a service with “deploy: {mode: replicated-job}”, and run swarmdeck up --detach.'
          : undefined,
      )
    const flag = flags.find(({ name }) => name === token.name)
    if (flag === undefined)
      throw invalid(
        describeUnknown(
          'option',
          token.rawName,
          flags.map(({ name }) => `--${name}`),
        ),
      )
    // Reject empty values, which usually come from an unset shell variable. Falling back to the default could
    // select the wrong cluster.
    if (
      flag.value &&
      (flag.name !== 'entrypoint' || token.value === undefined) &&
      (!token.value || /^-./.test(token.value))
    )
      throw invalid(`${token.rawName} needs a value.`)
    const value = token.value ?? 'true'
    if (!flag.value && !/^([01tf]|true|false)$/i.test(value))
      throw invalid(`${token.rawName} must be true or false.`)
    valuesByFlag.set(flag.name, [...allValues(flag.name), value])
  }
  const target = {
    host: lastValue('host'),
    hostKey: findFingerprint(lastValue('host-key')),
    context: lastValue('context'),
    cluster: lastValue('cluster'),
    dataDir: lastValue('data'),
    keyFile: lastValue('key-file'),
  }
  if (['host', 'context', 'cluster'].flatMap(allValues).length > 1 && !isOn('help'))
    throw invalid('Specify only one of -H, --context and --cluster.')
  return { invalid, valuesByFlag, allValues, lastValue, isOn, hasCommand, positionals, target }
}

// Validates the options of the stack commands.
import { z } from 'zod'
import { logQuery } from '#shared/contract/logs.ts'
import { toBeforeChoice } from '#shared/compose/beforeCommands.ts'
import { fingerprint } from '#shared/model/connection.ts'
import { domainChanges, domainOptions } from '#shared/compose/projectDomains.ts'
import { resolveImage, stackName } from '#shared/model/swarm/stack.ts'
import { parseDuration } from '#shared/text/units.ts'
import type { StackVerb } from '../arguments.ts'
import { isAddressChoice, parseAddresses } from './addressOptions.ts'
import { flagsByVerb } from './flags.ts'
import { readFlags, TRUE_PATTERN } from './readFlags.ts'

const MAX_TIMEOUT_MS = 24 * 60 * 60_000
const progressMode = z.enum(['auto', 'tty', 'plain', 'quiet'], 'Use auto, tty, plain or quiet.')
const pullPolicy = z.enum(['always', 'missing', 'never'], 'Use always, missing or never.').optional()
const replicaIndex = z.coerce.number('Enter a number.').int().min(1, 'The first replica is 1.')
const toNumber = (text: string) => (/^\d+$/.test(text) ? Number(text) : text)

function parseBefore(value: string, invalid: (message: string) => Error) {
  const [, service, command] = /^([\w.-]+)=(.*\S.*)$/s.exec(value) ?? []
  if (service === undefined || command === undefined)
    throw invalid("--before needs a service and a command, as in web='./manage.py migrate' or web=none.")
  return Object.entries(toBeforeChoice(service, command === 'none' ? null : command))
}

/** Works on invalid command lines too, so that a usage error can be reported as JSON. */
export const wantsJson = (verb: StackVerb, args: readonly string[]): boolean =>
  flagsByVerb[verb].some(({ name }) => name === 'json') &&
  args.some((arg) => /^--json(=(1|t|true))?$/i.test(arg))

export type Options = NonNullable<ReturnType<typeof parseOptions>>

/** Returns null if the user asked for help. Throws AppError `input.invalid` if the arguments are invalid. */
export function parseOptions(verb: StackVerb, args: readonly string[]) {
  const { invalid, valuesByFlag, allValues, lastValue, isOn, hasCommand, positionals, target } = readFlags(
    verb,
    args,
  )
  if (isOn('help')) return null

  const parse = <T>(label: string, schema: z.ZodType<T>, value: unknown): T => {
    const result = schema.safeParse(value)
    if (!result.success) throw invalid(`${label}: ${result.error.issues[0]?.message}`)
    return result.data
  }
  const files = [...allValues('compose-file').flatMap((each) => each.split(',')), ...allValues('file')]
  // For Compose's down, a number is the time until SIGKILL. Swarm takes that time from each service.
  const timeout = allValues('timeout').findLast((each) => verb !== 'down' || !/^\d+$/.test(each))
  const timeoutMs = Math.ceil((parseDuration(timeout ?? '5m') ?? 0) / 1e6)
  const takesServices = hasCommand || verb === 'ps' || verb === 'logs'
  const projectName = lastValue('project-name')
  const [stack, revision, ...rest] = [
    ...(projectName ? [projectName] : []),
    ...(takesServices ? [] : positionals),
  ]
  const [service = '', ...command] = hasCommand ? positionals : []
  if ((verb === 'up' || verb === 'down') && positionals.length > 0)
    throw invalid(`${verb} applies to all services, and takes no arguments. To name the stack, pass -p.`)
  if (hasCommand && (service === '' || (verb === 'exec' && command.length === 0)))
    throw invalid(`Specify a service and a command, as in swarmdeck ${verb} web sh.`)
  if (
    rest.length > 0 ||
    (verb !== 'rollback' && revision !== undefined) ||
    ((verb === 'plan' || verb === 'deploy') && stack === undefined)
  )
    throw invalid(`Specify one stack name${verb === 'rollback' ? ' and at most one revision' : ''}.`)
  if ((verb === 'plan' || verb === 'deploy') && files.length === 0)
    throw invalid('Specify a stack file with -c.')
  if (files.indexOf('-') !== files.lastIndexOf('-')) throw invalid('Standard input can be read only once.')
  if (valuesByFlag.has('cluster') && valuesByFlag.has('host-key'))
    throw invalid('--host-key cannot be used with --cluster.')
  if (!valuesByFlag.has('cluster') && (valuesByFlag.has('data') || valuesByFlag.has('key-file')))
    throw invalid('--data and --key-file require --cluster.')
  if (isOn('rollback-on-failure') && isOn('detach'))
    throw invalid('--rollback-on-failure needs the deploy’s result, so it cannot be used with --detach.')
  if (isOn('keep-env') && valuesByFlag.has('env-file'))
    throw invalid('--keep-env cannot be used with --env-file.', 'To change a value, pass -e NAME=VALUE.')
  if (verb === 'up' && valuesByFlag.has('env') && !isOn('keep-env'))
    throw invalid('-e requires --keep-env.', 'Otherwise, set the variable in the shell or in an env file.')
  if (timeoutMs <= 0 || timeoutMs > MAX_TIMEOUT_MS)
    throw invalid('--timeout must be a duration of up to 24h, such as 90s or 5m.')
  const progress = parse('--progress', progressMode, lastValue('progress') ?? 'auto')
  const pull = parse('--pull', pullPolicy, lastValue('pull'))
  const resolveMode = lastValue('resolve-image') ?? (pull === 'missing' ? 'changed' : pull)
  return {
    verb,
    args,
    /** If empty, `status` reports on the whole swarm, and other commands use the project's name. */
    stack: parse('STACK', stackName.optional(), stack) ?? '',
    /** A revision's number or ID. */
    revision,
    services: hasCommand ? [service] : takesServices ? positionals : [],
    command: command[0] === '--' ? command.slice(1) : command,
    index: parse('--index', replicaIndex.optional(), lastValue('index')),
    user: lastValue('user'),
    workdir: lastValue('workdir'),
    entrypoint: lastValue('entrypoint'),
    /** `NAME=value`, or `NAME` to pass on the shell's variable. */
    variables: allValues('env'),
    wantsTty: !isOn('no-tty') && TRUE_PATTERN.test(lastValue('tty') ?? 'true'),
    isInteractive: TRUE_PATTERN.test(lastValue('interactive') ?? 'true'),
    follow: isOn('follow'),
    tail: parse('--tail', logQuery.shape.tail, toNumber(lastValue('tail') ?? 'all')),
    since: parse(
      '--since',
      logQuery.shape.since,
      lastValue('since')?.replace(/^[\d-]{10}$/, (day) => (day.includes('-') ? `${day}T00:00` : day)),
    ),
    timestamps: isOn('timestamps'),
    hasLogPrefix: !isOn('no-log-prefix'),
    namesOnly: isOn('services'),
    volumes: isOn('volumes'),
    files,
    envFiles: allValues('env-file'),
    keepEnv: valuesByFlag.has('keep-env') ? isOn('keep-env') : undefined,
    profiles: allValues('profile'),
    choices: allValues('choose').filter((each) => !isAddressChoice(each)),
    fileChoices: Object.fromEntries(
      (['replace', 'keep'] as const).flatMap((choice) =>
        allValues(`${choice}-file`).map((path) => [path, choice] as const),
      ),
    ),
    domains: parse(
      valuesByFlag.has('domain') ? '--domain' : '--choose',
      domainChanges,
      parseAddresses(allValues('domain'), allValues('choose').filter(isAddressChoice), invalid),
    ),
    before: Object.fromEntries(allValues('before').flatMap((value) => parseBefore(value, invalid))),
    email: parse('--email', domainOptions.shape.email, lastValue('email')),
    registry: lastValue('registry'),
    buildOn: lastValue('build-on'),
    dryRun: isOn('dry-run'),
    rebuild: isOn('rebuild'),
    adopt: isOn('adopt'),
    ...target,
    hostKey: parse('--host-key', fingerprint.optional(), target.hostKey),
    resolveImage: parse('--resolve-image', resolveImage, resolveMode ?? 'always'),
    /** True if a project's databases and brokers follow their tags too. */
    pull: resolveMode === 'always',
    timeoutMs,
    prune: isOn('prune'),
    pinStorage: !isOn('no-pin'),
    withRegistryAuth: isOn('with-registry-auth'),
    /**
     * Always false for a plan alone. Docker never returns a service's registry credentials, so they cannot be
     * compared, and every plan would report them as changed.
     */
    renewCredentials:
      verb !== 'plan' && verb !== 'rollback' && !isOn('dry-run') && isOn('with-registry-auth'),
    exitCode: isOn('exit-code'),
    yes: isOn('yes'),
    detach: isOn('detach'),
    rollbackOnFailure: isOn('rollback-on-failure'),
    quiet: isOn('quiet') || progress === 'quiet',
    /** If true, the plan and the progress have one line per change. */
    isBrief: verb === 'up' && (progress !== 'plain' || isOn('quiet')) && !isOn('dry-run'),
  }
}

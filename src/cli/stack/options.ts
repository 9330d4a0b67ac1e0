// Parses the options of the stack commands, in the syntax of the Docker CLI.
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { AppError } from '../../shared/errors.ts'
import { fingerprint } from '../../shared/model/connection.ts'
import { domainChanges, domainOptions, type DomainChanges } from '../../shared/compose/projectDomains.ts'
import { resolveImage, stackName } from '../../shared/model/swarm/stack.ts'
import { parseDuration } from '../../shared/text/units.ts'
import { describeUnknown, type StackVerb } from '../arguments.ts'

interface Flag {
  readonly name: string
  readonly short?: string
  /** The value's placeholder in the help text, such as `FILE`. Omitted for boolean flags. */
  readonly value?: string
  readonly help: string
}

const commonFlags: readonly Flag[] = [
  { name: 'host', short: 'H', value: 'ADDRESS', help: 'a manager, such as ssh://root@HOST' },
  { name: 'host-key', value: 'SHA256:…', help: 'fingerprint of the SSH host key' },
  { name: 'context', value: 'NAME', help: 'a Docker context' },
  { name: 'cluster', value: 'NAME', help: 'a cluster saved in Swarmdeck' },
  { name: 'data', value: 'DIR', help: 'data folder of the saved cluster' },
  { name: 'key-file', value: 'FILE', help: 'key file used by swarmdeck serve' },
  { name: 'timeout', value: 'DURATION', help: 'how long to wait (default 5m)' },
  { name: 'json', help: 'write one JSON object to standard output' },
  { name: 'help', short: 'h', help: 'show this help' },
]
const registryAuthFlag: Flag = { name: 'with-registry-auth', help: 'send registry credentials to the swarm' }
const planFlags: readonly Flag[] = [
  { name: 'env-file', value: 'FILE', help: 'file with variables; repeatable' },
  { name: 'prune', help: 'remove services that are not in the files' },
  { name: 'resolve-image', value: 'WHEN', help: 'always (default), changed or never' },
  registryAuthFlag,
]
const fileFlags: readonly Flag[] = [
  {
    name: 'compose-file',
    short: 'c',
    value: 'FILE',
    help: 'stack file, or - for standard input; repeatable',
  },
  ...planFlags,
]
const projectFlags: readonly Flag[] = [
  { name: 'file', short: 'f', value: 'FILE', help: 'Compose file; repeatable' },
  { name: 'project-name', short: 'p', value: 'NAME', help: 'name of the stack' },
  { name: 'profile', value: 'NAME', help: 'profile to enable; repeatable' },
  { name: 'dry-run', help: 'show the plan, and build and change nothing' },
  { name: 'choose', value: 'ID=OPTION', help: 'make a choice, which later deploys keep; repeatable' },
  { name: 'domain', value: 'SERVICE=NAME', help: 'give a service a domain with HTTPS, or none; repeatable' },
  { name: 'email', value: 'ADDRESS', help: 'email for Let’s Encrypt, if the swarm has no Traefik' },
  { name: 'registry', value: 'PREFIX', help: 'push built images to a registry, or none' },
  { name: 'build-on', value: 'NODE', help: 'node that builds the images, or auto' },
  { name: 'build', help: 'no effect: changed images are always built' },
  { name: 'rebuild', help: 'build all images again, with fresh base images' },
  { name: 'progress', value: 'MODE', help: 'auto (default), plain for all output, or quiet' },
  { name: 'adopt', help: 'take over a stack that was not deployed from a folder' },
  ...planFlags,
]
const deployFlags: readonly Flag[] = [
  { name: 'yes', short: 'y', help: 'skip confirmation, even if data is at risk' },
  { name: 'detach', short: 'd', help: 'exit once Docker has accepted the changes' },
  { name: 'quiet', short: 'q', help: 'print only warnings and errors' },
]
const flagsByVerb: Record<StackVerb, readonly Flag[]> = {
  up: [...projectFlags, ...deployFlags, ...commonFlags],
  plan: [...fileFlags, { name: 'exit-code', help: 'exit with code 2 if there are changes' }, ...commonFlags],
  deploy: [...fileFlags, ...deployFlags, ...commonFlags],
  history: commonFlags,
  rollback: [registryAuthFlag, ...deployFlags, ...commonFlags],
  status: commonFlags,
}
const operandsByVerb: Record<StackVerb, string> = {
  up: '',
  plan: '-c FILE STACK',
  deploy: '-c FILE STACK',
  history: 'STACK',
  rollback: 'STACK [REVISION]',
  status: '[STACK]',
}
const MAX_TIMEOUT_MS = 24 * 60 * 60_000
const progressMode = z.enum(['auto', 'tty', 'plain', 'quiet'], 'Use auto, tty, plain or quiet.')
const TRUE_PATTERN = /^(1|t|true)$/i

export const formatUsage = (verb: StackVerb): string =>
  [
    `Usage: swarmdeck ${verb} [options] ${operandsByVerb[verb]}`.trimEnd(),
    ...flagsByVerb[verb].map(
      ({ name, short, value = '', help }) =>
        `  ${short ? `-${short},` : '   '} --${name} ${value}`.padEnd(30) + help,
    ),
  ].join('\n')

/** `ssh-keygen -l` prints the fingerprint between the key's size and its comment. */
function findFingerprint(text: string | undefined): string | undefined {
  const found = text?.match(/SHA256:\S+/g)
  return found?.length === 1 ? found[0] : text
}

function parseDomains(values: readonly string[], invalid: (message: string) => Error): DomainChanges {
  const changes = new Map<string, DomainChanges[string]>()
  for (const value of values) {
    const [, service, port, names] = /^([^:=]+)(?::(\d+))?=(.+)$/.exec(value) ?? []
    if (service === undefined || names === undefined)
      throw invalid(
        '--domain needs a service and a domain, as in web=shop.example.com or web:8000=shop.example.com.',
      )
    const { domains = [], ...earlier } = changes.get(service) ?? {}
    const all = names === 'none' ? [] : [...domains, ...names.split(',')]
    changes.set(service, { ...earlier, domains: all, ...(port && { port: Number(port) }) })
  }
  return Object.fromEntries(changes)
}

/** Works on invalid command lines too, so that a usage error can be reported as JSON. */
export const wantsJson = (args: readonly string[]): boolean =>
  args.some((arg) => /^--json(=(1|t|true))?$/i.test(arg))

export type Options = NonNullable<ReturnType<typeof parseOptions>>

/** Returns null if the user asked for help. Throws AppError `input.invalid` if the arguments are invalid. */
export function parseOptions(verb: StackVerb, args: readonly string[]) {
  const invalid = (message: string) =>
    new AppError('input.invalid', message, { hint: `See swarmdeck ${verb} --help.` })
  const flags = flagsByVerb[verb]
  const { tokens, positionals } = parseArgs({
    // The Docker CLI accepts `-c=FILE` and `-d=false`, but Node's parser does not.
    args: args.map((arg) => {
      const flag = flags.find(({ short }) => short !== undefined && arg.startsWith(`-${short}=`))
      return flag === undefined ? arg : `--${flag.name}${arg.slice(2)}`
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
  for (const token of tokens) {
    if (token.kind !== 'option') continue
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
    if (flag.value && (!token.value || /^-./.test(token.value)))
      throw invalid(`${token.rawName} needs a value.`)
    const value = token.value ?? 'true'
    if (!flag.value && !/^([01tf]|true|false)$/i.test(value))
      throw invalid(`${token.rawName} must be true or false.`)
    valuesByFlag.set(flag.name, [...allValues(flag.name), value])
  }
  if (isOn('help')) return null

  const parse = <T>(label: string, schema: z.ZodType<T>, value: unknown): T => {
    const result = schema.safeParse(value)
    if (!result.success) throw invalid(`${label}: ${result.error.issues[0]?.message}`)
    return result.data
  }
  const files = [...allValues('compose-file').flatMap((each) => each.split(',')), ...allValues('file')]
  const timeoutMs = Math.ceil((parseDuration(lastValue('timeout') ?? '5m') ?? 0) / 1e6)
  if (verb === 'up' && positionals.length > 0)
    throw invalid('up deploys all services, and takes no arguments. To name the stack, pass -p.')
  if (
    positionals.length > (verb === 'rollback' ? 2 : 1) ||
    (verb !== 'status' && verb !== 'up' && positionals.length === 0)
  )
    throw invalid(`Specify one stack name${verb === 'rollback' ? ' and at most one revision' : ''}.`)
  if ((verb === 'plan' || verb === 'deploy') && files.length === 0)
    throw invalid('Specify a stack file with -c.')
  if (files.indexOf('-') !== files.lastIndexOf('-')) throw invalid('Standard input can be read only once.')
  if (['host', 'context', 'cluster'].flatMap(allValues).length > 1)
    throw invalid('Specify only one of -H, --context and --cluster.')
  if (valuesByFlag.has('cluster') && valuesByFlag.has('host-key'))
    throw invalid('--host-key cannot be used with --cluster.')
  if (!valuesByFlag.has('cluster') && (valuesByFlag.has('data') || valuesByFlag.has('key-file')))
    throw invalid('--data and --key-file require --cluster.')
  if (timeoutMs <= 0 || timeoutMs > MAX_TIMEOUT_MS)
    throw invalid('--timeout must be a duration of up to 24h, such as 90s or 5m.')
  const progress = parse('--progress', progressMode, lastValue('progress') ?? 'auto')
  return {
    verb,
    /** If empty, `status` reports on the whole swarm, and `up` uses the project's name. */
    stack: parse('STACK', stackName.optional(), lastValue('project-name') ?? positionals[0]) ?? '',
    /** A revision's number or ID. */
    revision: positionals[1],
    files,
    envFiles: allValues('env-file'),
    profiles: allValues('profile'),
    choices: allValues('choose'),
    domains: parse('--domain', domainChanges, parseDomains(allValues('domain'), invalid)),
    email: parse('--email', domainOptions.shape.email, lastValue('email')),
    registry: lastValue('registry'),
    buildOn: lastValue('build-on'),
    dryRun: isOn('dry-run'),
    rebuild: isOn('rebuild'),
    adopt: isOn('adopt'),
    host: lastValue('host'),
    hostKey: parse('--host-key', fingerprint.optional(), findFingerprint(lastValue('host-key'))),
    context: lastValue('context'),
    cluster: lastValue('cluster'),
    dataDir: lastValue('data'),
    keyFile: lastValue('key-file'),
    resolveImage: parse('--resolve-image', resolveImage, lastValue('resolve-image') ?? 'always'),
    timeoutMs,
    prune: isOn('prune'),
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
    quiet: isOn('quiet') || progress === 'quiet',
    /** If true, the plan and the progress have one line per change. */
    isBrief: verb === 'up' && (progress !== 'plain' || isOn('quiet')) && !isOn('dry-run'),
  }
}

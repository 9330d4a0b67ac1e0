// Splits the words of a `docker run` or `docker service create` command into flags, image and arguments.
import { AppError } from '../errors.ts'

const toSet = (names: string): ReadonlySet<string> => new Set(names.trim().split(/\s+/))

// From the help of Docker 28.
const SWITCHES = toSet(`detach disable-content-trust help init interactive no-healthcheck no-resolve-image
  oom-kill-disable privileged publish-all quiet read-only rm sig-proxy tty use-api-socket with-registry-auth`)
const VALUE_FLAGS = toSet(`
  add-host annotation attach blkio-weight blkio-weight-device cap-add cap-drop cgroup-parent cgroupns
  cidfile config constraint container-label cpu-count cpu-percent cpu-period cpu-quota cpu-rt-period
  cpu-rt-runtime cpu-shares cpus cpuset-cpus cpuset-mems credential-spec detach-keys device
  device-cgroup-rule device-read-bps device-read-iops device-write-bps device-write-iops dns dns-option
  dns-search domainname endpoint-mode entrypoint env env-file expose generic-resource gpus group
  group-add health-cmd health-interval health-retries health-start-interval health-start-period
  health-timeout host hostname io-maxbandwidth io-maxiops ip ip6 ipc isolation kernel-memory label
  label-file limit-cpu limit-memory limit-pids link link-local-ip log-driver log-opt mac-address
  max-concurrent memory memory-reservation memory-swap memory-swappiness mode mount name network
  network-alias oom-score-adj pid pids-limit placement-pref platform publish pull replicas
  replicas-max-per-node reserve-cpu reserve-memory restart restart-condition restart-delay
  restart-max-attempts restart-window rollback-delay rollback-failure-action rollback-max-failure-ratio
  rollback-monitor rollback-order rollback-parallelism runtime secret security-opt shm-size
  stop-grace-period stop-signal stop-timeout storage-opt sysctl tmpfs ulimit update-delay
  update-failure-action update-max-failure-ratio update-monitor update-order update-parallelism user
  userns uts volume volume-driver volumes-from workdir`)
const ALIASES = new Map(
  Object.entries({
    '-a': 'attach',
    '-c': 'cpu-shares',
    '-d': 'detach',
    '-e': 'env',
    '-h': 'hostname',
    '-i': 'interactive',
    '-l': 'label',
    '-m': 'memory',
    '-p': 'publish',
    '-P': 'publish-all',
    '-q': 'quiet',
    '-t': 'tty',
    '-u': 'user',
    '-v': 'volume',
    '-w': 'workdir',
    '--net': 'network',
    '--net-alias': 'network-alias',
    '--dns-opt': 'dns-option',
  }),
)

export interface DockerFlag {
  /** The long name, without dashes. */
  readonly name: string
  readonly value: string
  readonly text: string
}

export interface DockerCommand {
  readonly isService: boolean
  /** Variable assignments and Docker's global flags, such as `--context`. */
  readonly prefix: readonly string[]
  readonly flags: readonly DockerFlag[]
  readonly image: string
  readonly args: readonly string[]
}

const START =
  /^(?:sudo (?:-[ug] [^-\s]\S* |-\S+ )*)?((?:\w+=\S* )*)(?:\S*\/)?(?:docker|podman)(?:\.exe)? ((?:-\S+ (?:[^-\s]\S* )??)*?)((?:container )?run|service create) /

const matchStart = (words: readonly string[]) =>
  START.exec(words.map((word) => `${word.replace(/\s/g, '_')} `).join(''))

export const isDockerCommand = (words: readonly string[]): boolean => matchStart(words) !== null

/** Returns null for any other command. Throws `input.invalid` if the image cannot be identified. */
export function parseDockerCommand(words: readonly string[]): DockerCommand | null {
  const match = matchStart(words)
  if (match === null) return null
  const [start, assignments = '', globalFlags = '', verb] = match
  // Reversed, because removing the first item of a long array is slow.
  const rest = words.slice(start.split(' ').length - 1).reverse()
  const flags: DockerFlag[] = []
  while (/^[-–—]./.test(rest.at(-1) ?? '')) {
    // Blogs turn two hyphens into a dash.
    const word = (rest.pop() ?? '').replace(/^[–—](?=.$)/, '-').replace(/^[–—]/, '--')
    if (word === '--') break
    flags.push(takeFlag(word, rest))
  }
  const [image, ...args] = rest.reverse()
  if (image === undefined)
    throw invalid('The command has no image. If it spans several lines, end each line with a backslash.')
  if (!/^[a-z\d][\w.:/@-]*$/i.test(image.replace(/\$\{[^}]{0,255}\}|(?<=:)<[^>]{0,255}>/g, 'x')))
    throw invalid(
      `The word after ${flags.length > 0 ? `the flag --${flags.at(-1)?.name}` : verb} is not an image name. Replace placeholders, and quote values that contain spaces.`,
    )
  const prefix = [...(assignments.match(/(?<!\S)\w+=/g) ?? []).map((name) => `${name}…`), globalFlags.trim()]
  return { isService: verb === 'service create', prefix: prefix.filter(Boolean), flags, image, args }
}

const invalid = (message: string) => new AppError('input.invalid', message)

/** Takes the flag's value from the end of `rest`, or returns the remainder of combined short flags to it. */
function takeFlag(word: string, rest: string[]): DockerFlag {
  const flag = /^(--[^=]*|-.)/s.exec(word)?.[0] ?? ''
  const attached = word.slice(flag.length)
  const name = ALIASES.get(flag) ?? flag.replace(/^--/, '')
  if (attached.startsWith('=')) return { name, value: attached.slice(1), text: word }
  if (VALUE_FLAGS.has(name)) {
    const value = attached || rest.pop()
    if (value === undefined) throw invalid(`${flag} needs a value.`)
    return { name, value, text: `${flag} ${value}` }
  }
  if (!SWITCHES.has(name)) {
    const [next = '', afterNext] = rest.slice(-2).reverse()
    if (attached !== '' || (!next.startsWith('-') && afterNext !== undefined))
      throw invalid(
        `${flag} is not a known flag, so it is unclear which word is the image. Remove it, or write ${flag}=VALUE.`,
      )
  }
  if (/^[diPqt]{10}/.test(attached)) throw invalid(`Too many flags are combined after ${flag}.`)
  if (attached !== '') rest.push(`-${attached}`)
  return { name, value: 'true', text: flag }
}

// Maps the flags of `docker run` and `docker service create` to Compose keys.
import {
  convertMount,
  convertNetwork,
  convertPort,
  convertReference,
  convertTmpfs,
  convertVolume,
} from './attachmentFlags.ts'
import { type FlagConverter, isTrue, splitPair, toNumber } from './serviceBuilder.ts'

const set =
  (path: string, parse: (value: string) => unknown = String): FlagConverter =>
  (value, service) =>
    service.set(path, parse(value))
const add =
  (path: string, parse: (value: string) => unknown = String): FlagConverter =>
  (value, service) =>
    service.add(path, parse(value))
const setEntry =
  (path: string): FlagConverter =>
  (pair, service) => {
    const [key, value] = splitPair(pair)
    if (key.includes('$')) return 'Compose does not substitute variables in names.'
    return service.set([...path.split('.'), key], value)
  }
/** Every deploy already behaves as the flag asks. */
const implied: FlagConverter = () => {}
const addHost = add('extra_hosts', (value) => value.replace('=', ':'))

const rolloutFlags = (kind: 'update' | 'rollback'): Record<string, FlagConverter> => ({
  [`${kind}-delay`]: set(`deploy.${kind}_config.delay`),
  [`${kind}-failure-action`]: set(`deploy.${kind}_config.failure_action`),
  [`${kind}-max-failure-ratio`]: set(`deploy.${kind}_config.max_failure_ratio`, toNumber),
  [`${kind}-monitor`]: set(`deploy.${kind}_config.monitor`),
  [`${kind}-order`]: set(`deploy.${kind}_config.order`),
  [`${kind}-parallelism`]: set(`deploy.${kind}_config.parallelism`, toNumber),
})

const converters: Readonly<Record<string, FlagConverter>> = {
  detach: implied,
  quiet: implied,
  'with-registry-auth': implied,
  pull: (value) => (value === 'never' ? 'Each node pulls the image.' : undefined),

  // `docker run` takes one program, and `docker service create` takes a command line.
  entrypoint: (value, service) => service.set('entrypoint', service.isService ? value : [value]),
  env: setEntry('environment'),
  'env-file': add('env_file', (path) => path.replace(/^\$\{PWD\}/, '.')),
  hostname: set('hostname'),
  user: set('user'),
  workdir: set('working_dir'),
  init: set('init', isTrue),
  interactive: set('stdin_open', isTrue),
  tty: set('tty', isTrue),
  'read-only': set('read_only', isTrue),
  isolation: set('isolation'),
  'cap-add': add('cap_add'),
  'cap-drop': add('cap_drop'),
  sysctl: setEntry('sysctls'),
  ulimit: (value, service) => {
    const [name, limits] = splitPair(value)
    const [soft, hard = soft] = (limits ?? '').split(':').map(toNumber)
    service.set(['ulimits', name], { soft, hard })
  },
  'stop-signal': set('stop_signal'),
  'stop-grace-period': set('stop_grace_period'),
  'stop-timeout': set('stop_grace_period', (time) => (/[a-z]$/i.test(time) ? time : `${time}s`)),
  // In a swarm, Traefik reads the labels of services.
  label: (value, service) =>
    service.add(service.isService || value.startsWith('traefik.') ? 'deploy.labels' : 'labels', value),
  'container-label': add('labels'),
  'log-driver': set('logging.driver'),
  'log-opt': setEntry('logging.options'),

  publish: convertPort,
  network: convertNetwork,
  'add-host': addHost,
  host: addHost,
  dns: add('dns'),
  'dns-search': add('dns_search'),
  volume: convertVolume,
  mount: convertMount,
  tmpfs: convertTmpfs,
  'shm-size': (size, service) => convertTmpfs(`/dev/shm:size=${size}`, service),
  secret: convertReference('secrets'),
  config: convertReference('configs'),

  'health-cmd': set('healthcheck.test'),
  'health-interval': set('healthcheck.interval'),
  'health-retries': set('healthcheck.retries', toNumber),
  'health-start-interval': set('healthcheck.start_interval'),
  'health-start-period': set('healthcheck.start_period'),
  'health-timeout': set('healthcheck.timeout'),
  'no-healthcheck': set('healthcheck.disable', isTrue),

  mode: set('deploy.mode'),
  replicas: set('deploy.replicas', toNumber),
  'endpoint-mode': set('deploy.endpoint_mode'),
  constraint: add('deploy.placement.constraints'),
  'placement-pref': add('deploy.placement.preferences', (value) => ({ spread: splitPair(value)[1] })),
  'replicas-max-per-node': set('deploy.placement.max_replicas_per_node', toNumber),
  cpus: set('deploy.resources.limits.cpus'),
  'limit-cpu': set('deploy.resources.limits.cpus'),
  memory: set('deploy.resources.limits.memory'),
  'limit-memory': set('deploy.resources.limits.memory'),
  'pids-limit': set('deploy.resources.limits.pids', toNumber),
  'limit-pids': set('deploy.resources.limits.pids', toNumber),
  'reserve-cpu': set('deploy.resources.reservations.cpus'),
  'memory-reservation': set('deploy.resources.reservations.memory'),
  'reserve-memory': set('deploy.resources.reservations.memory'),
  restart: (value, service) => {
    const [policy = '', attempts] = value.split(/:(?=\d+$)/)
    const condition = policy.replace(/^(always|unless-stopped)$/, 'any').replace(/^no$/, 'none')
    service.set('deploy.restart_policy', { condition, max_attempts: toNumber(attempts) })
  },
  'restart-condition': set('deploy.restart_policy.condition'),
  'restart-delay': set('deploy.restart_policy.delay'),
  'restart-max-attempts': set('deploy.restart_policy.max_attempts', toNumber),
  'restart-window': set('deploy.restart_policy.window'),
  ...rolloutFlags('update'),
  ...rolloutFlags('rollback'),

  rm: () => 'Swarm starts a new container when this one exits.',
  privileged: () => 'Swarm cannot run privileged containers. Add capabilities with cap_add.',
  device: () => 'Swarm cannot pass devices to tasks.',
  gpus: () => 'Swarm assigns GPUs as generic resources.',
  link: () => 'Services find each other by name on a shared network.',
  expose: () => 'Services on the same network can reach each other on every port.',
  'publish-all': () => 'List each port under ports.',
  'network-alias': () => 'Add it to the aliases of the service’s network.',
  'generic-resource': () => 'Add it under deploy.resources.reservations.generic_resources.',
}

export const flagConverters: ReadonlyMap<string, FlagConverter> = new Map(Object.entries(converters))

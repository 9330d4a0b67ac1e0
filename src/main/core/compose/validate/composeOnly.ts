// Keys that Docker Compose knows for one machine and that a stack file of Swarm refuses, with what to do instead.

/** By the place they stand at: `` for the top of the file, `service`, `deploy` and so on for what the table calls so. */
const top: Readonly<Record<string, string>> = {
  name: 'Leave it out: the stack’s name is given when it is deployed.',
  include: 'Name all files to be merged instead.',
  models: 'Swarm runs no models; leave it out.',
}

const limits = 'Write it under deploy.resources instead.'
const notInSwarm = 'Swarm has nothing like it; leave it out.'

const service: Readonly<Record<string, string>> = {
  annotations: notInSwarm,
  attach: notInSwarm,
  blkio_config: notInSwarm,
  cgroup: notInSwarm,
  cpu_count: limits,
  cpu_percent: limits,
  cpu_period: limits,
  cpu_quota: limits,
  cpu_rt_period: limits,
  cpu_rt_runtime: limits,
  cpu_shares: limits,
  cpus: 'Write deploy.resources.limits.cpus instead.',
  cpuset: 'Swarm pins no cores; leave it out, or write deploy.resources.',
  develop: notInSwarm,
  device_cgroup_rules: notInSwarm,
  dns_opt: notInSwarm,
  extends: 'Swarm knows no extends: use anchors (&name, <<: *name), or merge several files.',
  group_add: notInSwarm,
  gpus: 'Write deploy.resources.reservations.generic_resources instead.',
  label_file: 'Write the labels into the file.',
  log_driver: 'Write logging.driver instead.',
  log_opt: 'Write logging.options instead.',
  mem_limit: 'Write deploy.resources.limits.memory instead.',
  mem_reservation: 'Write deploy.resources.reservations.memory instead.',
  mem_swappiness: notInSwarm,
  memswap_limit: 'Swarm limits no swap; write deploy.resources.limits.memory.',
  models: notInSwarm,
  net: 'Write networks instead.',
  oom_kill_disable: notInSwarm,
  pids_limit: 'Write deploy.resources.limits.pids instead.',
  platform: 'Write a constraint such as node.platform.arch == x86_64 under deploy.placement.',
  post_start: notInSwarm,
  pre_stop: notInSwarm,
  profiles: 'Swarm knows no profiles: choose which services go in when adapting the file.',
  provider: notInSwarm,
  pull_policy: 'Swarm pulls what a node does not have; leave it out.',
  runtime: notInSwarm,
  scale: 'Write deploy.replicas instead.',
  storage_opt: notInSwarm,
  use_api_socket: 'Mount /var/run/docker.sock and constrain the service to managers.',
  uts: notInSwarm,
  volume_driver: 'Name the driver at the volume under volumes at the top of the file.',
  volumes_from: 'Name the volume under volumes and mount it in each service.',
}

const others: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  deploy: { pids: 'Write it under deploy.resources.limits.' },
  reservations: { devices: 'Write generic_resources instead; Swarm passes no devices.' },
  ipam: { options: notInSwarm },
  'ipam.config': { gateway: notInSwarm, ip_range: notInSwarm, aux_addresses: notInSwarm },
  networks: { enable_ipv6: 'Give the network an IPv6 subnet under ipam.config.', enable_ipv4: notInSwarm },
  mount: { create_host_path: notInSwarm, image: notInSwarm },
  use: {
    priority: notInSwarm,
    gw_priority: notInSwarm,
    link_local_ips: notInSwarm,
    mac_address: notInSwarm,
    interface_name: notInSwarm,
  },
  port: {
    host_ip: 'Swarm publishes on all addresses of a node; leave it out.',
    name: notInSwarm,
    app_protocol: notInSwarm,
  },
  object: {
    environment: 'Write file or external: true instead.',
    content: 'Write the content into a file and name it with file.',
  },
}

/** What to do about a key of Compose that Swarm refuses at `path`; null where Compose does not know it there either. */
export function composeOnly(path: readonly (string | number)[], key: string): string | null {
  return of(placeName(path), key)
}

/** What to do about a value of a kind that Compose takes at `path` and Swarm does not; null where Compose does not either. */
export function composeOnlyForm(
  path: readonly (string | number)[],
  kind: 'leaf' | 'list' | 'map',
): string | null {
  if (path[0] !== 'services' || kind !== 'map') return null
  if (path[2] === 'depends_on' && path.length === 3)
    return 'Write a list of names; Swarm waits for no service, whatever its condition.'
  if (path[2] === 'env_file') return 'Write the paths of the files only.'
  if (path[2] === 'devices') return 'Swarm gives services no devices; leave it out.'
  return null
}

function of(place: string, key: string): string | null {
  const table = place === '' ? top : place === 'service' ? service : others[place]
  return table !== undefined && Object.hasOwn(table, key) ? (table[key] ?? null) : null
}

function placeName(path: readonly (string | number)[]): string {
  const [section, , key, , last] = path
  if (path.length === 0) return ''
  if (section === 'services') {
    if (path.length === 2) return 'service'
    if (key === 'deploy') return path.length === 3 ? 'deploy' : String(path.at(-1))
    if (key === 'ports') return 'port'
    if (key === 'volumes') return 'mount'
    if (key === 'networks') return last === undefined ? 'use' : ''
  }
  if (section === 'networks')
    return path.length === 2 ? 'networks' : path.length === 3 ? 'ipam' : 'ipam.config'
  if (section === 'secrets' || section === 'configs') return 'object'
  return 'nowhere'
}

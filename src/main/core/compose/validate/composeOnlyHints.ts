// Hints for Compose keys that are not allowed in a stack file.

const topLevelHints: Readonly<Record<string, string>> = {
  name: 'Remove this key. The stack’s name is set when you deploy.',
  include: 'Instead of using “include”, add each file to the stack’s list of files to merge.',
  jobs: 'Use a service with “deploy.mode: replicated-job” instead.',
  models: 'Remove this key. Swarm does not support models.',
}

const limits = 'Use deploy.resources instead.'
const notInSwarm = 'Remove this key. Swarm has no equivalent.'

const serviceHints: Readonly<Record<string, string>> = {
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
  cpus: 'Use deploy.resources.limits.cpus instead.',
  cpuset: 'Swarm cannot pin CPU cores. Remove this key, or use deploy.resources.',
  develop: notInSwarm,
  device_cgroup_rules: notInSwarm,
  dns_opt: notInSwarm,
  extends: 'Use anchors (&name, <<: *name) or merge several files instead.',
  group_add: notInSwarm,
  gpus: 'Use deploy.resources.reservations.generic_resources instead.',
  label_file: 'Move the labels into the stack file.',
  log_driver: 'Use logging.driver instead.',
  log_opt: 'Use logging.options instead.',
  mem_limit: 'Use deploy.resources.limits.memory instead.',
  mem_reservation: 'Use deploy.resources.reservations.memory instead.',
  mem_swappiness: 'Remove this key. Stack files cannot set swappiness.',
  memswap_limit: 'Stack files cannot limit swap. Use deploy.resources.limits.memory.',
  models: notInSwarm,
  net: 'Use “networks” instead.',
  oom_kill_disable: notInSwarm,
  pids_limit: 'Use deploy.resources.limits.pids instead.',
  platform: 'Use a constraint such as “node.platform.arch == x86_64” under deploy.placement.',
  post_start: notInSwarm,
  pre_start: 'To run these steps, use swarmdeck up, or “Translate” in the stack editor.',
  pre_stop: notInSwarm,
  profiles:
    'Swarm has no profiles, so remove the key or the service. To choose which profiles to include, use swarmdeck up, or “Translate” in the stack editor.',
  provider: notInSwarm,
  pull_policy: 'Remove this key. Nodes pull missing images automatically.',
  pull_refresh_after: notInSwarm,
  runtime: notInSwarm,
  scale: 'Use deploy.replicas instead.',
  storage_opt: notInSwarm,
  umask: notInSwarm,
  use_api_socket: 'Mount /var/run/docker.sock and constrain the service to managers.',
  uts: notInSwarm,
  volume_driver: 'Set the driver on the volume in the top-level volumes section.',
  volumes_from: 'Declare the volume under “volumes” and mount it in each service.',
}

const nestedHints: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  deploy: { pids: 'Move this key under deploy.resources.limits.' },
  reservations: { devices: 'Use generic_resources instead. Swarm cannot pass devices to tasks.' },
  ipam: { options: notInSwarm },
  'ipam.config': { gateway: notInSwarm, ip_range: notInSwarm, aux_addresses: notInSwarm },
  networks: { enable_ipv6: 'Give the network an IPv6 subnet under ipam.config.', enable_ipv4: notInSwarm },
  mount: { create_host_path: notInSwarm, recursive: notInSwarm, image: notInSwarm },
  use: {
    priority: notInSwarm,
    gw_priority: notInSwarm,
    link_local_ips: notInSwarm,
    mac_address: notInSwarm,
    interface_name: notInSwarm,
    use_service_name_alias: notInSwarm,
  },
  port: {
    host_ip: 'Remove this key. Swarm publishes ports on all addresses of a node.',
    name: notInSwarm,
    app_protocol: notInSwarm,
  },
  object: {
    environment: 'Use the “file” key or “external: true” instead.',
    content: 'Move the content to a file, and set “file” to that file’s path.',
  },
}

/** Returns a hint for a key that Compose supports but Swarm does not. Returns null for any other key. */
export function composeOnlyKeyHint(path: readonly (string | number)[], key: string): string | null {
  return findHint(sectionOf(path), key)
}

/**
 * Returns a hint if the value at `path` has a type that Compose accepts but stacks do not. Otherwise returns
 * null.
 */
export function composeOnlySyntaxHint(
  path: readonly (string | number)[],
  kind: 'leaf' | 'list' | 'map',
): string | null {
  if (path[0] !== 'services' || kind !== 'map') return null
  if (path[2] === 'depends_on' && path.length === 3)
    return 'List only the service names. Swarm does not wait for dependencies or check their conditions.'
  if (path[2] === 'env_file') return 'List only the file paths.'
  if (path[2] === 'devices') return 'Remove this key. Swarm cannot pass devices to tasks.'
  return null
}

function findHint(section: string, key: string): string | null {
  const table = section === '' ? topLevelHints : section === 'service' ? serviceHints : nestedHints[section]
  return table !== undefined && Object.hasOwn(table, key) ? (table[key] ?? null) : null
}

function sectionOf(path: readonly (string | number)[]): string {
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

// Lists how each Compose key is handled when a file is converted to a stack file. Every removed key is
// reported to the user.

/**
 * How a Compose key is handled:
 * - `kept`: `docker stack deploy` accepts the key as is.
 * - `rule`: a dedicated conversion rule handles the key.
 * - `UnsupportedKey`: the key is removed, and the user sees the reason and a hint.
 */
export type KeySupport = 'kept' | 'rule' | UnsupportedKey

export interface UnsupportedKey {
  readonly effect: 'dropped' | 'refused'
  readonly reason: string
  readonly hint: string
  /** True if `docker stack deploy` rejects a file with this key, false if it only warns. */
  readonly failsDeploy: boolean
}

const ignored = (reason: string, hint = ''): UnsupportedKey => ({
  effect: 'dropped',
  reason,
  hint,
  failsDeploy: false,
})
const dropped = (reason: string, hint = ''): UnsupportedKey => ({
  effect: 'dropped',
  reason,
  hint,
  failsDeploy: true,
})
const warned = (reason: string, hint: string): UnsupportedKey => ({
  effect: 'refused',
  reason,
  hint,
  failsDeploy: false,
})
const refused = (reason: string, hint: string): UnsupportedKey => ({
  effect: 'refused',
  reason,
  hint,
  failsDeploy: true,
})

const basicLimitsReason = 'Stack files support only basic CPU, memory and process limits.'
const daemonSettingHint =
  'Set this option in the Docker daemon on the nodes that need it, and place the service on those nodes.'

export const serviceKeySupport: Readonly<Record<string, KeySupport>> = {
  annotations: dropped('Swarm does not support annotations.', 'Use container or service labels instead.'),
  attach: dropped('Swarm does not attach to containers. Output is available in the service logs.'),
  blkio_config: dropped(basicLimitsReason),
  build: 'rule',
  cap_add: 'kept',
  cap_drop: 'kept',
  cgroup: dropped('Swarm tasks use their node’s cgroup settings.'),
  cgroup_parent: ignored('Swarm tasks use their node’s cgroup settings.', daemonSettingHint),
  cgroupns_mode: ignored('Swarm tasks use their node’s cgroup settings.', daemonSettingHint),
  command: 'kept',
  configs: 'kept',
  container_name: 'rule',
  cpu_count: dropped(basicLimitsReason, 'Use deploy.resources.limits.cpus.'),
  cpu_percent: dropped(basicLimitsReason, 'Use deploy.resources.limits.cpus.'),
  cpu_period: 'rule',
  cpu_quota: 'rule',
  cpu_rt_period: dropped(basicLimitsReason),
  cpu_rt_runtime: dropped(basicLimitsReason),
  cpu_shares: dropped(basicLimitsReason, 'Reserve cores with deploy.resources.reservations.cpus.'),
  cpus: 'rule',
  cpuset: dropped(
    'Swarm cannot pin a task to specific CPU cores.',
    'Reserve cores, or place the service on dedicated nodes.',
  ),
  credential_spec: 'kept',
  depends_on: 'rule',
  deploy: 'rule',
  develop: dropped('This key is only for local development.'),
  device_cgroup_rules: refused(
    'Swarm cannot pass devices to tasks.',
    'Run the service with Compose on the host that has the device, or define a generic resource for the device.',
  ),
  devices: 'rule',
  dns: 'kept',
  dns_opt: dropped(
    'Stack files do not support DNS resolver options.',
    'Set dns-opts in daemon.json on the nodes.',
  ),
  dns_search: 'kept',
  domainname: ignored(
    'Swarm does not set a domain name for tasks.',
    'Set “hostname” to the fully qualified domain name.',
  ),
  entrypoint: 'kept',
  env_file: 'rule',
  environment: 'rule',
  expose: ignored('Services on the same network can already reach each other on every port.'),
  extends: 'rule',
  external_links: 'rule',
  extra_hosts: 'kept',
  gpus: 'rule',
  group_add: refused(
    'Stack files do not support additional groups.',
    'Add the user to the groups in the image, or set “user: UID:GID”.',
  ),
  healthcheck: 'kept',
  hostname: 'kept',
  image: 'kept',
  init: 'kept',
  ipc: warned(
    'Swarm tasks cannot share memory with other containers.',
    'Run both processes in one container, or have them communicate over the network.',
  ),
  isolation: 'kept',
  label_file: 'rule',
  labels: 'rule',
  links: 'rule',
  log_driver: 'rule',
  log_opt: 'rule',
  logging: 'kept',
  mac_address: ignored('Swarm assigns task addresses automatically.'),
  mem_limit: 'rule',
  mem_reservation: 'rule',
  mem_swappiness: dropped(basicLimitsReason),
  memswap_limit: dropped(
    basicLimitsReason,
    'A task that exceeds its memory limit is killed. Swap has no separate limit.',
  ),
  models: refused(
    'Swarm does not support AI models in stack files.',
    'Run the model as a separate service and pass its address in an environment variable.',
  ),
  network_mode: 'rule',
  networks: 'rule',
  oom_kill_disable: dropped(basicLimitsReason),
  oom_score_adj: dropped(basicLimitsReason),
  pid: warned(
    'Each Swarm task has its own process namespace.',
    'For a monitoring agent, bind-mount /proc and /sys. Otherwise, run the service with Compose on each host.',
  ),
  pids_limit: 'rule',
  platform: 'rule',
  ports: 'rule',
  post_start: refused(
    'Swarm does not support post-start hooks.',
    'Move the hook’s command to the image’s entrypoint.',
  ),
  pre_start: 'rule',
  pre_stop: refused(
    'Swarm does not support pre-stop hooks.',
    'Have the application run the command when it receives the stop signal (stop_signal).',
  ),
  privileged: 'rule',
  profiles: 'rule',
  provider: refused('Swarm does not support providers.', 'Run the dependency as a regular service.'),
  pull_policy: dropped(
    'Swarm has no pull policy. Each node pulls the image version that was resolved at deploy time.',
    'Each deploy checks the tags. A database or broker gets a newer image only with “always”.',
  ),
  pull_refresh_after: dropped(
    'Swarm does not refresh images. Each node pulls the image version that was resolved at deploy time.',
  ),
  read_only: 'kept',
  restart: 'rule',
  runtime: 'rule',
  scale: 'rule',
  secrets: 'kept',
  security_opt: 'rule',
  shm_size: 'rule',
  stdin_open: 'kept',
  stop_grace_period: 'kept',
  stop_signal: 'kept',
  storage_opt: dropped('Swarm cannot limit a container’s disk usage.', 'Use volumes with a size limit.'),
  sysctls: 'kept',
  tmpfs: 'rule',
  tty: 'kept',
  ulimits: 'kept',
  umask: refused('Swarm cannot set a task’s umask.', 'Run “umask” in the image’s entrypoint.'),
  use_api_socket: 'rule',
  user: 'kept',
  userns_mode: warned('Tasks use the Docker daemon’s user namespace setting.', daemonSettingHint),
  uts: refused(
    'Each Swarm task has its own hostname.',
    'To use the node’s hostname, set “hostname” to "{{.Node.Hostname}}".',
  ),
  volume_driver: 'rule',
  volumes: 'rule',
  volumes_from: 'rule',
  working_dir: 'kept',
}

export const topLevelKeySupport: Readonly<Record<string, KeySupport>> = {
  version: 'rule',
  name: 'rule',
  include: 'rule',
  services: 'rule',
  networks: 'rule',
  volumes: 'rule',
  secrets: 'rule',
  configs: 'rule',
  jobs: refused(
    'Compose’s jobs are experimental, and Swarmdeck does not deploy them.',
    'Use “pre_start” for a migration, or a service with a scheduled rule.',
  ),
  models: refused(
    'Swarm does not support AI models in stack files.',
    'Run the model as a separate service and pass its address in an environment variable.',
  ),
}

export const networkKeySupport: Readonly<Record<string, KeySupport>> = {
  attachable: 'kept',
  driver: 'rule',
  driver_opts: 'rule',
  enable_ipv4: dropped('IPv4 is always enabled on Swarm networks.'),
  enable_ipv6: dropped(
    'Stack networks are created without IPv6.',
    'Create the network manually with --ipv6 and declare it as external.',
  ),
  external: 'kept',
  internal: 'kept',
  ipam: 'rule',
  labels: 'kept',
  name: 'kept',
}

/** Keys under `services.<name>.networks.<network>`. */
export const serviceNetworkKeySupport: Readonly<Record<string, KeySupport>> = {
  aliases: 'kept',
  driver_opts: 'kept',
  gw_priority: dropped('Swarm chooses the default gateway.'),
  interface_name: dropped('Swarm names network interfaces automatically.'),
  ipv4_address: 'rule',
  ipv6_address: 'rule',
  link_local_ips: dropped('Swarm assigns task addresses automatically.'),
  mac_address: dropped('Swarm assigns task addresses automatically.'),
  priority: dropped('Swarm chooses the order of networks.'),
  use_service_name_alias: refused('A service’s name resolves on all of its networks.', 'Rename the service.'),
}

// Every key that a service of a Compose file may have, and what becomes of it in a swarm. Nothing is dropped without a word.

/**
 * `kept`: as it is, `docker stack deploy` takes it. `rule`: a rule of its own says what becomes of it.
 * Else: it goes, with the reason and what to do about it.
 */
export type Fate = 'kept' | 'rule' | Gone

export interface Gone {
  readonly effect: 'dropped' | 'refused'
  readonly reason: string
  readonly hint: string
  /** `docker stack deploy` refuses a file that has it; otherwise it only warns. */
  readonly refusesFile: boolean
}

const ignored = (reason: string, hint = ''): Gone => ({ effect: 'dropped', reason, hint, refusesFile: false })
const dropped = (reason: string, hint = ''): Gone => ({ effect: 'dropped', reason, hint, refusesFile: true })
const warned = (reason: string, hint: string): Gone => ({
  effect: 'refused',
  reason,
  hint,
  refusesFile: false,
})
const refused = (reason: string, hint: string): Gone => ({
  effect: 'refused',
  reason,
  hint,
  refusesFile: true,
})

const noTuning = 'Swarm passes limits of cores, memory and processes on to the engine, and nothing finer.'
const nodesOwn = 'Set it for the whole engine of the nodes where it is needed, and place the service there.'

export const serviceKeys: Readonly<Record<string, Fate>> = {
  annotations: dropped('Swarm keeps no annotations.', 'Use labels, which containers and services both have.'),
  attach: dropped('Nothing is attached to in a swarm; logs are read from the service.'),
  blkio_config: dropped(noTuning),
  build: 'rule',
  cap_add: 'kept',
  cap_drop: 'kept',
  cgroup: dropped('Swarm gives tasks the cgroup of their node.'),
  cgroup_parent: ignored('Swarm gives tasks the cgroup of their node.', nodesOwn),
  cgroupns_mode: ignored('Swarm gives tasks the cgroup of their node.', nodesOwn),
  command: 'kept',
  configs: 'kept',
  container_name: 'rule',
  cpu_count: dropped(noTuning, 'Use deploy.resources.limits.cpus.'),
  cpu_percent: dropped(noTuning, 'Use deploy.resources.limits.cpus.'),
  cpu_period: 'rule',
  cpu_quota: 'rule',
  cpu_rt_period: dropped(noTuning),
  cpu_rt_runtime: dropped(noTuning),
  cpu_shares: dropped(noTuning, 'Reserve cores with deploy.resources.reservations.cpus.'),
  cpus: 'rule',
  cpuset: dropped(
    'Which cores a task gets is the node’s business.',
    'Reserve cores, or place it on nodes of its own.',
  ),
  credential_spec: 'kept',
  depends_on: 'rule',
  deploy: 'rule',
  develop: dropped('It is for work on one machine.'),
  device_cgroup_rules: refused(
    'Swarm gives tasks no devices.',
    'Run it with Compose on the machine that has the device, or write a generic resource for it.',
  ),
  devices: warned(
    'Swarm gives tasks no devices.',
    'Run it with Compose on the machine that has the device, or place it there and reach the device through a bind mount.',
  ),
  dns: 'kept',
  dns_opt: dropped(
    'A stack file has no place for resolver options.',
    'Set dns-opts in the engine’s daemon.json of the nodes.',
  ),
  dns_search: 'kept',
  domainname: ignored('A stack’s tasks get no domain name.', 'Write the whole name as hostname.'),
  entrypoint: 'kept',
  env_file: 'rule',
  environment: 'rule',
  expose: ignored('Services of a network reach each other on every port.'),
  extends: 'rule',
  external_links: 'rule',
  extra_hosts: 'kept',
  gpus: refused(
    'Swarm gives tasks no GPUs by this key.',
    'Announce them as node-generic-resources in daemon.json, and reserve them with generic_resources.',
  ),
  group_add: refused(
    'A stack file has no place for further groups.',
    'Let the image’s user have them, or write user: UID:GID.',
  ),
  healthcheck: 'kept',
  hostname: 'kept',
  image: 'kept',
  init: 'kept',
  ipc: warned(
    'Tasks of a swarm do not share memory with others.',
    'Run both in one container, or talk over the network.',
  ),
  isolation: 'kept',
  label_file: 'rule',
  labels: 'rule',
  links: 'rule',
  log_driver: 'rule',
  log_opt: 'rule',
  logging: 'kept',
  mac_address: ignored('Swarm gives tasks their addresses.'),
  mem_limit: 'rule',
  mem_reservation: 'rule',
  mem_swappiness: dropped(noTuning),
  memswap_limit: dropped(noTuning, 'What is over the memory limit ends the task; swap is not limited apart.'),
  models: refused(
    'A swarm runs no models.',
    'Run the model as a service of its own and give its address as a variable.',
  ),
  network_mode: 'rule',
  networks: 'rule',
  oom_kill_disable: dropped(noTuning),
  oom_score_adj: dropped(noTuning),
  pid: warned(
    'Tasks of a swarm have processes of their own.',
    'A monitoring agent sees the node through bind mounts of /proc and /sys; else run it with Compose on each machine.',
  ),
  pids_limit: 'rule',
  platform: 'rule',
  ports: 'rule',
  post_start: refused('Swarm runs nothing after a start.', 'Do it in the image’s entrypoint.'),
  pre_stop: refused('Swarm runs nothing before a stop.', 'Let the program do it when it gets stop_signal.'),
  privileged: warned(
    'Swarm runs no privileged tasks.',
    'Give what it needs with cap_add and bind mounts, or run it with Compose on each machine.',
  ),
  profiles: 'rule',
  provider: refused('A swarm has no providers.', 'Run what it provides as a service.'),
  pull_policy: dropped(
    'Each node pulls the image that the deploy resolved.',
    'Choose whether to resolve images when deploying.',
  ),
  pull_refresh_after: dropped('Each node pulls the image that the deploy resolved.'),
  read_only: 'kept',
  restart: 'rule',
  runtime: refused(
    'A stack file cannot choose a runtime.',
    'Make it the default runtime in daemon.json of some nodes, and place the service there.',
  ),
  scale: 'rule',
  secrets: 'kept',
  security_opt: warned(
    'Swarm passes no security options on.',
    'Set them for the whole engine of the nodes (seccomp profile, no-new-privileges in daemon.json).',
  ),
  shm_size: 'rule',
  stdin_open: 'kept',
  stop_grace_period: 'kept',
  stop_signal: 'kept',
  storage_opt: dropped('Swarm limits no container’s disk.', 'Use volumes of a limited size.'),
  sysctls: 'kept',
  tmpfs: 'rule',
  tty: 'kept',
  ulimits: 'kept',
  use_api_socket: 'rule',
  user: 'kept',
  userns_mode: warned('Tasks have the user namespace of their engine.', nodesOwn),
  uts: refused(
    'Tasks of a swarm have a host name of their own.',
    'Write hostname, as in hostname: "{{.Node.Hostname}}".',
  ),
  volume_driver: 'rule',
  volumes: 'rule',
  volumes_from: 'rule',
  working_dir: 'kept',
}

/** Of the file as such. */
export const topKeys: Readonly<Record<string, Fate>> = {
  version: 'rule',
  name: 'rule',
  include: 'rule',
  services: 'rule',
  networks: 'rule',
  volumes: 'rule',
  secrets: 'rule',
  configs: 'rule',
  models: refused(
    'A swarm runs no models.',
    'Run the model as a service of its own and give its address as a variable.',
  ),
}

/** Of a network. */
export const networkKeys: Readonly<Record<string, Fate>> = {
  attachable: 'kept',
  driver: 'rule',
  driver_opts: 'rule',
  enable_ipv4: dropped('Networks of a swarm always have IPv4.'),
  enable_ipv6: dropped(
    'A stack’s networks are made without IPv6.',
    'Create the network by hand with --ipv6 and make it external.',
  ),
  external: 'kept',
  internal: 'kept',
  ipam: 'rule',
  labels: 'kept',
  name: 'kept',
}

/** Of a service on one network. */
export const networkUseKeys: Readonly<Record<string, Fate>> = {
  aliases: 'kept',
  driver_opts: 'kept',
  gw_priority: dropped('Which network leads out is Swarm’s choice.'),
  interface_name: dropped('Swarm names the interfaces.'),
  ipv4_address: ignored(
    'Swarm gives tasks their addresses.',
    'Reach the service by its name, which always leads to it.',
  ),
  ipv6_address: ignored(
    'Swarm gives tasks their addresses.',
    'Reach the service by its name, which always leads to it.',
  ),
  link_local_ips: dropped('Swarm gives tasks their addresses.'),
  mac_address: dropped('Swarm gives tasks their addresses.'),
  priority: dropped('The order of networks is Swarm’s choice.'),
}
